package io.castellan.server.console;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.console.web.Mount;
import io.castellan.server.http.HttpCall;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clusters on the console's listener: one at the root, and further ones under {@code
 * /clusters/NAME}. Each is an application of its own, so they share no session, connection or
 * cache. Each has its own workers, so one that does not respond delays no other. Thread-safe.
 */
final class ClusterMounts implements AutoCloseable {
  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String FURTHER = "/clusters/";

  private final Map<String, Mounted> byPath = new LinkedHashMap<>();
  private final Closer resources = new Closer();

  private record Mounted(ConsoleApplication application, RequestWorkers workers) {}

  ClusterMounts(ConsoleConfig config, LocalServerStatusProvider servers, NettyTransport transport) {
    Map<String, ConsoleConfig> configs = new LinkedHashMap<>();
    if (config.clusters().isEmpty() || config.hasCluster()) {
      configs.put("", config);
    }
    config.clusters().forEach(cluster -> configs.put(FURTHER + cluster.clusterName(), cluster));
    Map<String, String> paths = new LinkedHashMap<>();
    if (configs.size() > 1) {
      configs.forEach(
          (path, cluster) -> paths.put(Objects.requireNonNull(cluster.clusterName()), path));
    }
    configs.forEach((path, cluster) -> {
      var connection = new ClusterConnectionConfig(cluster, servers, transport);
      var mount = new Mount(path, Mount.OWN_PORT.apiRoot(), paths);
      byPath.put(
          path,
          new Mounted(
              resources.add(new ConsoleApplication(connection, mount)),
              resources.add(RequestWorkers.forPages())));
    });
  }

  /** Returns the application at the root, or null if every cluster has a path. */
  @Nullable ConsoleApplication root() {
    Mounted root = byPath.get("");
    return root == null ? null : root.application();
  }

  /**
   * Passes a request to the cluster that its path names, and never to another. The redirects are
   * relative, so that they stay under a proxy's prefix.
   */
  void handle(HttpCall request, IntSupplier port) {
    String rawPath = request.uri().split("\\?", 2)[0];
    String name =
        rawPath.startsWith(FURTHER) ? rawPath.substring(FURTHER.length()).split("/", 2)[0] : null;
    Mounted cluster = byPath.get(name == null ? "" : FURTHER + name);
    if (cluster == null && rawPath.equals("/")) {
      redirect(request, "." + byPath.keySet().iterator().next() + "/");
    } else if (cluster == null) {
      request.respond(
          404,
          TEXT,
          "There is no cluster at this address. A cluster's pages and API are under /clusters/NAME/.\n");
    } else if (name != null && rawPath.equals(FURTHER + name)) {
      redirect(request, name + "/");
    } else {
      cluster
          .workers()
          .submitWithBody(
              request,
              body -> cluster.application().dispatcher(port.getAsInt()).handle(request, body));
    }
  }

  private static void redirect(HttpCall request, String location) {
    request.respond(302, null, Map.of("Location", location), "");
  }

  @Override
  public void close() {
    resources.close();
  }
}
