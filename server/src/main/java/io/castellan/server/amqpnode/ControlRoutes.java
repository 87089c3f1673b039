package io.castellan.server.amqpnode;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.node.NodeRegistry;
import io.castellan.server.config.ConfigException;
import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpRequestHandler;
import io.castellan.server.http.HttpRouter;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP service of the cluster port, for the tools and for other nodes. Paths below {@code
 * /node/} work while the application is stopped. The rest is the management API, in which the
 * cookie makes the caller an administrator.
 */
final class ControlRoutes implements HttpRequestHandler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ControlRoutes.class);

  private final NodeControl control;
  private final ControlClient peers;
  private final InetSocketAddress clusterAddress;
  private final Runnable stopNode;
  private final HttpRouter<HttpRequestHandler> router = new HttpRouter<>();
  private final long startedMs = Clock.SYSTEM.monotonicMs();

  /** Answers at once, however many commands are waiting for other nodes. */
  private final BoundedWorkerPool queries = new BoundedWorkerPool("node-query", 1, 1024);

  private final BoundedWorkerPool commands = new BoundedWorkerPool("node-command", 32, 64);

  /** A command that has no result. */
  private interface Command {
    void run(HttpCall call) throws Exception;
  }

  ControlRoutes(
      NodeControl control,
      ControlClient peers,
      InetSocketAddress clusterAddress,
      Runnable stopNode) {
    this.control = control;
    this.peers = peers;
    this.clusterAddress = clusterAddress;
    this.stopNode = stopNode;
    add("GET", "ping", call -> answer(queries, call, this::ping));
    add("GET", "status", call -> answer(queries, call, this::status));
    add("GET", "plugins", call -> answer(queries, call, this::plugins));
    add("PUT", "plugins", call -> answer(commands, call, this::applyPlugins));
    add("GET", "cluster_status", call -> answer(commands, call, this::clusterStatus));
    add("POST", "stop", this::stop);
    add("POST", "stop_app", command(call -> control.stopApp()));
    add("POST", "start_app", command(call -> control.startApp()));
    add("POST", "drain", command(call -> control.running().drain()));
    add("POST", "revive", command(call -> control.running().server().revive()));
    add(
        "POST",
        "suspend_listeners",
        command(call -> control.running().server().suspendListeners()));
    add("POST", "resume_listeners", command(call -> control.running().server().resumeListeners()));
    add("POST", "reset", command(call -> control.reset(flag(call, "force"))));
    add(
        "POST",
        "join_cluster",
        call ->
            answer(commands, call, () -> Map.of("already_member", !control.join(subject(call)))));
    add("POST", "expect", command(this::expect));
    add("POST", "admit", call -> answer(commands, call, () -> control.admit(subject(call))));
    add("POST", "forget_cluster_node", command(this::forget));
    add(
        "POST",
        "force_recovery",
        call -> answer(commands, call, () -> control.forceRecovery(flag(call, "accept"))));
  }

  private void add(String method, String name, HttpRequestHandler handler) {
    router.add(method, "/node/" + name, handler);
  }

  @Override
  public void handle(HttpCall call) {
    AmqpApp app = control.app();
    if (app != null && !call.path().startsWith("/node/")) {
      app.management().handleAsAdmin(call);
      return;
    }
    HttpRequestHandler route =
        router.find(call.method(), HttpTarget.parse(call.uri()).segments()).route();
    (route == null ? command(this::refuse) : route).handle(call);
  }

  private void stop(HttpCall call) {
    // Not on a thread of this class, because stopping waits for those.
    call.onEnd(() -> BlockingTaskThreadPools.bulk().execute(stopNode));
    answer(queries, call, () -> Map.of("pid", ProcessHandle.current().pid()));
  }

  private void expect(HttpCall call) throws CommandRefusedException {
    String cluster = call.parameter("cluster");
    String id = String.valueOf(call.parameter("id")); // Release 0.5 sends none.
    if (id.matches("\\d{1,9}")
        && control.store().hasForgotten(subject(call), cluster, Integer.parseInt(id))) {
      throw new CommandRefusedException("forgotten", subject(call) + " is not in the cluster");
    }
    control.store().onExpected(subject(call), cluster);
  }

  private void forget(HttpCall call) throws IOException, InterruptedException {
    if (flag(call, "offline")) {
      control.forgetOffline(subject(call));
    } else {
      control.forget(subject(call));
    }
  }

  private void refuse(HttpCall call) throws CommandRefusedException {
    throw call.path().startsWith("/node/")
        ? new CommandRefusedException(
            "not_found", "The node has no command " + call.method() + " " + call.path())
        : new CommandRefusedException(
            "not_running", "The application of " + name() + " is not running");
  }

  private String name() {
    return control.config().nodeName();
  }

  private static boolean flag(HttpCall call, String name) {
    return "true".equals(call.parameter(name));
  }

  private static String subject(HttpCall call) throws CommandRefusedException {
    String node = call.parameter("node");
    if (node == null || !NodeRegistry.isNodeName(node)) {
      throw new CommandRefusedException("bad_request", "A node's name has the form name@host");
    }
    return node;
  }

  /** A node that is not live still answers with 200, so that the tools can stop it. */
  private Map<String, Object> ping() {
    String reason = control.nodeHealth().reasonNotLive();
    return reason == null ? Map.of("node", name()) : Map.of("node", name(), "not_live", reason);
  }

  private Map<String, Object> status() {
    AmqpConfig config = control.config();
    // In this order, so that a node is never seen between booting and running.
    boolean booting = control.isBooting();
    AmqpApp app = control.app();
    Map<String, Object> status = new HashMap<>();
    status.put("node", name());
    status.put("running", app != null);
    status.put("booting", booting && app == null);
    status.put("is_under_maintenance", app != null && app.server().broker().isInMaintenance());
    status.put("members", control.members());
    status.put("pid", ProcessHandle.current().pid());
    status.put("uptime", (Clock.SYSTEM.monotonicMs() - startedMs) / 1000);
    status.put("product_name", "Castellan");
    status.put("product_version", CastellanVersion.TEXT);
    status.put("java_version", Runtime.version().toString());
    status.put("os", System.getProperty("os.name"));
    status.put("data_directory", config.dataDir().toAbsolutePath().toString());
    status.put("config_files", config.configFiles().stream().map(Object::toString).toList());
    status.put("enabled_plugins_file", config.enabledPluginsFile().toAbsolutePath().toString());
    status.put("active_plugins", runningPlugins(app));
    List<Map<String, Object>> listeners = new ArrayList<>();
    listeners.add(listener("clustering", clusterAddress));
    if (app != null) {
      app.management()
          .ports()
          .forEach(port -> listeners.add(listener(port.protocol(), port.address())));
    }
    status.put("listeners", listeners);
    control.store().describe(status);
    return status;
  }

  private Map<String, Object> listener(String protocol, InetSocketAddress address) {
    String purpose =
        switch (protocol) {
          case "clustering" -> "inter-node and CLI tool communication";
          case "amqp" -> "AMQP 0-9-1";
          case "amqp/ssl" -> "AMQP 0-9-1 over TLS";
          case "http" -> "HTTP API";
          case "https" -> "HTTP API over TLS (HTTPS)";
          case "http/prometheus" -> "Prometheus exporter API over HTTP";
          case "mqtt" -> "MQTT";
          case "mqtt/ssl" -> "MQTT over TLS";
          case "stomp" -> "STOMP";
          case "stomp/ssl" -> "STOMP over TLS";
          case "http/web-mqtt" -> "MQTT over WebSockets";
          case "https/web-mqtt" -> "MQTT over WebSockets and TLS (HTTPS)";
          case "http/web-stomp" -> "STOMP over WebSockets";
          case "https/web-stomp" -> "STOMP over WebSockets and TLS (HTTPS)";
          default -> "Prometheus exporter API over TLS (HTTPS)";
        };
    String host =
        address.getAddress().isAnyLocalAddress() ? "[::]" : address.getAddress().getHostAddress();
    return Map.of(
        "node", name(),
        "protocol", protocol,
        "interface", host,
        "port", address.getPort(),
        "purpose", purpose);
  }

  private Map<String, Object> clusterStatus() throws InterruptedException {
    List<String> members = control.members();
    SortedMap<String, JsonNode> statuses =
        peers.statuses(members.stream().filter(node -> !node.equals(name())).toList());
    statuses.put(name(), JsonMappers.DEFAULT.valueToTree(status()));
    List<String> running =
        statuses.entrySet().stream()
            .filter(node -> control.runsInThisCluster(node.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    return Map.of("nodes", members, "running_nodes", running, "statuses", statuses);
  }

  private Map<String, Object> plugins() {
    AmqpConfig config = control.config();
    return Map.of(
        "file", config.enabledPluginsFile().toAbsolutePath().toString(),
        "enabled", Plugins.read(config.enabledPluginsFile()),
        "fixed", Plugins.fixed(config.environment()),
        "running", runningPlugins(control.app()));
  }

  private static Set<String> runningPlugins(@Nullable AmqpApp app) {
    return app == null ? Set.of() : app.plugins();
  }

  /** Makes the running plug-ins those of the file, which the tool has edited. */
  private synchronized Map<String, Object> applyPlugins() throws IOException {
    AmqpApp app = control.app();
    Set<String> before = runningPlugins(app);
    Map<String, String> failures = Map.of();
    if (app != null) {
      Set<String> enabled =
          Plugins.withDependencies(Plugins.read(control.config().enabledPluginsFile()));
      enabled.removeIf(plugin -> !Plugins.isSupported(plugin));
      enabled.addAll(Plugins.fixed(control.config().environment()));
      failures = app.server().setPlugins(enabled);
    }
    Set<String> after = runningPlugins(app);
    return Map.of(
        "failed",
        failures,
        "started",
        after.stream().filter(plugin -> !before.contains(plugin)).toList(),
        "stopped",
        before.stream().filter(plugin -> !after.contains(plugin)).toList());
  }

  private HttpRequestHandler command(Command command) {
    return call ->
        answer(
            commands,
            call,
            () -> {
              command.run(call);
              return Map.of();
            });
  }

  private static void answer(BoundedWorkerPool pool, HttpCall call, Callable<Object> route) {
    Runnable task =
        () -> {
          try {
            call.respond(
                200, "application/json", JsonMappers.DEFAULT.writeValueAsString(route.call()));
          } catch (CommandRefusedException e) {
            fail(call, e.code(), e.getMessage());
          } catch (IOException | ConfigException | StorageException e) {
            log.warn("A command failed: {} command={}", e.getMessage(), call.path());
            fail(call, "failed", e.getMessage());
          } catch (InterruptedException e) {
            fail(call, "failed", "The node is shutting down");
          } catch (Exception e) {
            log.error("A command failed command={}", call.path(), e);
            fail(call, "failed", e.toString());
          }
        };
    if (!pool.tryExecute(task)) {
      fail(call, "failed", "The node is busy with other commands, or shutting down");
    }
  }

  private static void fail(HttpCall call, String code, @Nullable String reason) {
    int status =
        switch (code) {
          case "not_running" -> 503;
          case "not_found" -> 404;
          case "failed" -> 500;
          default -> 400;
        };
    JsonNode body = JsonMappers.object().put("error", code).put("reason", reason);
    call.respond(status, "application/json", body.toString());
  }

  @Override
  public void close() {
    queries.close();
    commands.close();
  }
}
