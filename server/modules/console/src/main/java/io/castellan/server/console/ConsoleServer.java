package io.castellan.server.console;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpListener;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import io.castellan.server.metrics.prometheus.PrometheusScrapeBody;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP listener of the web console, its API, {@code /metrics} and the health checks.
 *
 * <p>It has its own event loop and worker threads, so it never delays the clients of the servers.
 * Health checks are handled on the event loop and scrapes on their own thread, so both still work
 * when all workers are waiting for a broker.
 */
public final class ConsoleServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ConsoleServer.class);

  private static final String TEXT = "text/plain; charset=utf-8";
  private static final long IDLE_TIMEOUT_MS = 60_000;

  /**
   * Limits console connections, to leave file descriptors for the broker and ZooKeeper in this
   * process.
   */
  private static final int MAX_CONNECTIONS = 512;

  private final ConsoleConfig config;
  private final LocalServerStatusProvider servers;
  private final Closer resources = new Closer();
  private final NettyTransport transport;
  private final ClusterMounts clusters;
  private final RequestWorkers scrapeWorker;

  /**
   * The bound HTTP listener. It is a future because a request can arrive before the bind call has
   * returned.
   */
  private final CompletableFuture<HttpListener> listener = new CompletableFuture<>();

  private ConsoleServer(ConsoleConfig config, LocalServerStatusProvider servers) {
    this.config = config;
    this.servers = servers;
    transport = resources.add(NettyTransport.open("console-io", 1));
    try {
      clusters = resources.add(new ClusterMounts(config, servers, transport));
    } catch (RuntimeException e) {
      resources.close();
      throw e;
    }
    scrapeWorker = resources.add(new RequestWorkers("console-metrics", 1));
  }

  /**
   * Starts listening.
   *
   * @throws ConfigException if a key store or trust store cannot be loaded
   * @throws IOException naming the address, if it cannot be bound
   */
  public static ConsoleServer start(ConsoleConfig config, LocalServerStatusProvider servers)
      throws IOException {
    ListenerTlsMode tls =
        config.tls() == null
            ? null
            : new ListenerTlsMode(TlsContext.openServer(config.tls()), false);
    ConsoleServer server = new ConsoleServer(config, servers);
    try {
      server.listener.complete(
          server.resources.add(
              HttpListener.bind(
                  server.transport,
                  config.address(),
                  IDLE_TIMEOUT_MS,
                  MAX_CONNECTIONS,
                  tls,
                  server::handle)));
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
    server.warnIfExposed(config, "");
    config
        .clusters()
        .forEach(
            cluster -> server.warnIfExposed(cluster, "clusters/" + cluster.clusterName() + "/"));
    return server;
  }

  private void warnIfExposed(ConsoleConfig cluster, String path) {
    if (cluster.isOpenToNetworkWithoutLogin()) {
      log.warn(
          "The console is open to the network without a login, so anyone who reaches it can {}"
              + " url={}",
          cluster.isReadOnly() ? "read all data" : "read, change and delete all data",
          url() + path);
    } else if ((cluster.requiresLogin()
            || cluster.amqpUrl() != null
            || servers.managementApi() != null)
        && config.tls() == null
        && !address().getAddress().isLoopbackAddress()) {
      log.warn(
          "Console passwords cross the network unencrypted. Set"
              + " castellan.console.ssl.keystore.location, or use a proxy that terminates TLS"
              + " url={}",
          url() + path);
    }
  }

  /** Returns the bound address. */
  public InetSocketAddress address() {
    return listener.join().address();
  }

  /** Returns the URL at which a browser on this machine opens the console. */
  public String url() {
    InetSocketAddress configured = config.address();
    String host =
        configured.getAddress().isAnyLocalAddress() ? "localhost" : configured.getHostString();
    return (config.tls() == null ? "http://" : "https://")
        + new HostPort(host, address().getPort())
        + "/";
  }

  private void handle(HttpCall request) {
    boolean isRead = request.method().equals("GET") || request.method().equals("HEAD");
    switch (isRead ? request.path() : "") {
      case "/health/live" -> respond(request, "live", servers.nodeHealth().reasonNotLive());
      case "/health/ready" -> respond(request, "ready", servers.nodeHealth().reasonNotReady());
      case "/health/in-sync" -> respond(request, "in sync", servers.nodeHealth().reasonNotInSync());
      case "/health/can-stop" -> {
        var _ = servers.nodeHealth().canStop().thenAccept(verdict -> respond(request, verdict));
      }
      case "/metrics" -> scrapeWorker.submit(request, () -> scrapeIfAllowed(request));
      default -> {
        if (config.isUiEnabled()) {
          clusters.handle(request, () -> address().getPort());
        } else {
          request.respond(
              404,
              TEXT,
              "Only /metrics, /health/live, /health/ready, /health/in-sync and /health/can-stop are served.\n");
        }
      }
    }
  }

  private void respond(HttpCall request, String state, @Nullable String reasonNot) {
    respondToProbe(
        request,
        reasonNot == null ? 200 : 503,
        reasonNot == null ? state : "not " + state + ": " + reasonNot);
  }

  private void respond(HttpCall request, StopVerdict verdict) {
    int status =
        switch (verdict.answer()) {
          case YES -> 200;
          case NO_REDUNDANCY -> 409;
          case NOT_NOW -> 503;
        };
    respondToProbe(request, status, (verdict.text() + "\n" + verdict.caveat()).strip());
  }

  /**
   * The status never depends on a login, which fails while the broker is down. Only the reason
   * after the colon does.
   */
  private void respondToProbe(HttpCall request, int status, String line) {
    String answer = line.split(":", 2)[0];
    ConsoleApplication root = clusters.root();
    if (status == 200 || config.hasPublicHealthReasons()) {
      request.respond(status, TEXT, line + "\n");
    } else if (root == null || !config.isUiEnabled() || request.header("Authorization") == null) {
      request.respond(status, TEXT, answer + "\n");
    } else {
      scrapeWorker.submit(
          request,
          () -> {
            boolean allowed = root.dispatcher(address().getPort()).mayDescribeCluster(request);
            request.respond(status, TEXT, (allowed ? line : answer) + "\n");
          });
    }
  }

  private void scrapeIfAllowed(HttpCall request) {
    ConsoleApplication root = clusters.root();
    if (config.hasPublicMetrics()) {
      scrape(request);
    } else if (root == null) {
      request.respond(
          404,
          TEXT,
          "With only --cluster, /metrics needs castellan.console.public.metrics=true.\n");
    } else {
      root.dispatcher(address().getPort()).ifMayDescribeCluster(request, this::scrape);
    }
  }

  private void scrape(HttpCall request) {
    PrometheusScrapeBody body = PrometheusExposition.scrape(servers.metrics());
    request.respondInChunks(PrometheusExposition.CONTENT_TYPE, body.chunks());
  }

  @Override
  public void close() {
    resources.close();
  }
}
