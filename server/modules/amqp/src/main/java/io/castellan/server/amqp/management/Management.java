package io.castellan.server.amqp.management;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.amqp.shard.ShardApi.Request;
import io.castellan.server.amqp.shovel.Shovels;
import io.castellan.server.health.HealthSource;
import io.castellan.server.http.HttpApi;
import io.castellan.server.http.HttpApi.Response;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpListener;
import io.castellan.server.http.HttpRequestHandler;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The management API and the Prometheus endpoint of a node. Thread-safe. */
public final class Management implements HttpApi, AutoCloseable {
  /** A listening port, with RabbitMQ's name of its protocol. */
  public record Port(String protocol, InetSocketAddress address) {}

  private record Open(String protocol, HttpListener listener) {}

  private static final Logger log = LoggerFactory.getLogger(Management.class);
  private static final long IDLE_MS = 60_000;
  private static final int MAX_CONNECTIONS = 512;

  private final AmqpBroker broker;
  private final Connections connections;
  private final NettyTransport transport;
  private final Supplier<List<Port>> amqpPorts;
  private final NodeReporter reporter;
  private final Map<String, List<Open>> listeners = new ConcurrentHashMap<>();
  private volatile HttpRequestHandler fallback =
      call -> call.respond(404, "text/plain", "Not found\n");
  private volatile @Nullable ManagementHandler gateway;
  private @Nullable Shovels shovels;
  private volatile boolean closed;

  /**
   * Begins to answer the other nodes. No port opens before {@link #setPlugins}.
   *
   * @param amqpPorts the node's other open ports
   */
  public Management(
      AmqpBroker broker,
      Connections connections,
      NettyTransport transport,
      Supplier<List<Port>> amqpPorts) {
    this.broker = broker;
    this.connections = connections;
    this.transport = transport;
    this.amqpPorts = amqpPorts;
    reporter = new NodeReporter(broker, connections, this::listening, this::plugins);
  }

  /** Imports the config's definitions, once the node has joined its cluster. It blocks. */
  public void start() throws IOException {
    broker.catalog().listen(reporter::onChange);
    BootDefinitions.load(broker);
  }

  /** Starts these plug-ins, and stops the others. It blocks. */
  public void setPlugins(Set<String> plugins) throws IOException {
    AmqpConfig config = broker.config();
    synchronized (listeners) {
      apply(plugins, Plugins.MANAGEMENT, config.managementListeners(), "", this::handle);
      apply(
          plugins,
          Plugins.PROMETHEUS,
          config.prometheusListeners(),
          "/prometheus",
          call -> gateway().scrape(call));
      if (shovels == null && !closed && plugins.contains(Plugins.SHOVEL)) {
        shovels =
            new Shovels(broker, connections, transport, p -> ShovelParameters.config(broker, p));
      }
      broker.setPlugins(plugins);
      if (shovels != null) {
        shovels.setEnabled(plugins.contains(Plugins.SHOVEL));
      }
    }
    if (plugins.contains(Plugins.MANAGEMENT)) {
      gateway().sampler().start();
    } else if (gateway != null) {
      gateway().sampler().stop();
    }
  }

  private void apply(
      Set<String> enabled,
      String plugin,
      List<AmqpConfig.Listener> addresses,
      String suffix,
      HttpRequestHandler handler)
      throws IOException {
    if (closed || !enabled.contains(plugin)) {
      closeListeners(plugin);
    } else if (!listeners.containsKey(plugin)) {
      List<Open> opened = new CopyOnWriteArrayList<>();
      listeners.put(plugin, opened);
      try {
        for (AmqpConfig.Listener address : addresses) {
          ListenerTlsMode tls =
              address.tls() == null
                  ? null
                  : new ListenerTlsMode(TlsContext.openServer(address.tls()), false);
          HttpListener listener =
              HttpListener.bind(
                  transport, address.address(), IDLE_MS, MAX_CONNECTIONS, tls, handler);
          opened.add(new Open((tls == null ? "http" : "https") + suffix, listener));
          log.info(
              "HTTP listener started plugin={} address={} tls={}",
              plugin,
              listener.address(),
              tls != null);
        }
      } catch (IOException | RuntimeException e) {
        closeListeners(plugin);
        throw e;
      }
    }
  }

  private void closeListeners(String plugin) {
    Stream.ofNullable(listeners.remove(plugin))
        .flatMap(List::stream)
        .forEach(open -> open.listener.close());
  }

  /** Returns the AMQP server's part of its node's health. */
  public HealthSource health() {
    return reporter.checks();
  }

  /** Makes the health checks answer for the whole node, of which {@link #health} must be a part. */
  public void setNodeHealth(HealthSource node) {
    reporter.setNodeHealth(node);
  }

  /** Returns the plug-ins whose ports are open. */
  public Set<String> plugins() {
    return Set.copyOf(listeners.keySet());
  }

  /** Returns the open ports for AMQP, management and Prometheus, in that order. */
  public List<Port> ports() {
    Stream<Port> http =
        Plugins.OPTIONAL.stream()
            .flatMap(plugin -> listeners.getOrDefault(plugin, List.of()).stream())
            .map(open -> new Port(open.protocol, open.listener.address()));
    return Stream.concat(amqpPorts.get().stream(), http).toList();
  }

  private List<NodeReporter.Listening> listening() {
    return Stream.concat(
            ports().stream(), Stream.of(new Port("clustering", broker.config().clusterAddress())))
        .map(port ->
            new NodeReporter.Listening(
                port.protocol,
                NetUtil.toAddressString(port.address.getAddress()),
                port.address.getPort()))
        .filter(port -> port.port() != 0)
        .toList();
  }

  /** Sets what serves the paths of the management port that are not the API's. */
  public void setFallback(HttpRequestHandler handler) {
    fallback = handler;
  }

  private void handle(HttpCall call) {
    String prefix = broker.config().managementPathPrefix();
    if (call.uri().startsWith(prefix + ManagementHandler.ROOT)) {
      gateway().handle(call, call.uri().substring(prefix.length()));
    } else if (call.path().equals(prefix + "/cli/rabbitmqadmin")) {
      gateway().sendAdminScript(call);
    } else {
      fallback.handle(call);
    }
  }

  /** Serves a tool that has proved the cookie, and so may do anything. */
  public void handleAsAdmin(HttpCall call) {
    gateway().handleAsAdmin(call);
  }

  @Override
  public Response call(Request request) throws IOException {
    if (closed) {
      throw new IOException("the AMQP server is not running");
    }
    // The console shows rates also while the management port is closed.
    gateway().sampler().start();
    return gateway().call(request);
  }

  /** Starts reading the node's metrics for the console, with or without the Prometheus plug-in. */
  public CompletableFuture<MetricsSnapshot> readMetrics() {
    return closed
        ? CompletableFuture.completedFuture(MetricsSnapshot.EMPTY)
        : gateway().readMetrics();
  }

  private synchronized ManagementHandler gateway() {
    ManagementHandler created = gateway;
    if (created == null) {
      created = new ManagementHandler(broker, reporter, transport.eventLoops());
      gateway = created;
    }
    return created;
  }

  @Override
  public void close() {
    synchronized (listeners) {
      closed = true;
      Plugins.OPTIONAL.forEach(this::closeListeners);
      if (shovels != null) {
        shovels.close();
      }
    }
    if (gateway != null) {
      gateway().close();
    }
  }
}
