package io.castellan.server.console;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.console.web.Mount;
import io.castellan.server.console.web.RequestDispatcher;
import io.castellan.server.http.HttpApi;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpRequestHandler;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The console on the management port, which is created by the first request. It shows only AMQP,
 * because the port is open to the network and an AMQP login gives no right to Kafka or ZooKeeper.
 * Thread-safe.
 */
public final class ManagementConsole implements HttpRequestHandler, AutoCloseable {
  /** The management API has {@code /api} on this port. */
  private static final String API_ROOT = "/console/api";

  private final HttpApi api;
  private final int port;
  private final String path;
  private final boolean readOnly;
  private final RequestWorkers workers = RequestWorkers.forPages();
  private final Closer resources = new Closer();
  private @Nullable RequestDispatcher dispatcher;

  /**
   * Creates the console.
   *
   * @param port the management port, which tells this console's cookies from those of others
   * @param path the value of {@code management.path_prefix}, or empty
   */
  public ManagementConsole(HttpApi api, int port, String path, boolean readOnly) {
    this.path = path;
    this.api = api;
    this.port = port;
    this.readOnly = readOnly;
  }

  @Override
  public void handle(HttpCall request) {
    if (request.uri().startsWith(path + "/")) {
      workers.submitWithBody(request, body -> dispatcher().handle(request, body));
    } else {
      request.respond(302, null, Map.of("Location", path + "/"), "");
    }
  }

  private synchronized RequestDispatcher dispatcher() {
    if (dispatcher == null) {
      // The API on the same port answers to any host name, so refusing names would protect nothing.
      Map<String, String> keys =
          Map.ofEntries(
              Map.entry(ConsoleConfig.LISTENER, "127.0.0.1:" + port),
              Map.entry(ConsoleConfig.PREFIX + "allowed.hosts", "*"),
              Map.entry(ConsoleConfig.PREFIX + "read.only", String.valueOf(readOnly)));
      LocalServerStatusProvider servers =
          new LocalServerStatusProvider() {
            @Override
            public HttpApi managementApi() {
              return api;
            }
          };
      var cluster =
          new ClusterConnectionConfig(
              ConsoleConfig.standalone(keys, List.of(), null),
              servers,
              resources.add(NettyTransport.open("console-io", 1)));
      dispatcher =
          resources
              .add(new ConsoleApplication(cluster, new Mount(path, API_ROOT, Map.of())))
              .dispatcher(port);
    }
    return dispatcher;
  }

  @Override
  public void close() {
    workers.close();
    synchronized (this) {
      resources.close();
    }
  }
}
