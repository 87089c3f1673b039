package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.CliCommand.both;
import static io.castellan.server.amqp.ctl.CliCommand.diagnostics;
import static io.castellan.server.amqp.ctl.NodeClient.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.config.ListenerNames;
import io.castellan.server.amqp.ctl.CliCommand.Tool;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.net.Dialer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** The health checks. One that fails exits with {@link CliFailure#UNAVAILABLE}. */
final class HealthCommands {
  static final List<CliCommand> ALL =
      List.of(
          both(
                  "ping",
                  "Checks that the node's process is up and accepts the cookie",
                  HealthCommands::ping)
              .withoutApp(),
          diagnostics(
                  "check_running",
                  "Checks that the node has started and is not stopped",
                  HealthCommands::checkRunning)
              .withoutApp(),
          diagnostics(
                  "is_running",
                  "Says whether the node has started and is not stopped",
                  HealthCommands::isRunning)
              .withoutApp(),
          diagnostics("is_booting", "Says whether the node is starting", HealthCommands::isBooting)
              .withoutApp(),
          diagnostics("alarms", "Lists the cluster's resource alarms", HealthCommands::alarms),
          diagnostics(
              "check_alarms",
              "Checks that no node has a resource alarm",
              s -> checkAlarms(s, false)),
          diagnostics(
              "check_local_alarms",
              "Checks that this node has no resource alarm",
              s -> checkAlarms(s, true)),
          diagnostics(
              "check_port_connectivity [--address <address>]",
              "Checks that each of the node's ports accepts a connection",
              HealthCommands::checkConnectivity),
          diagnostics(
              "check_port_listener <port>",
              "Checks that the node listens on a port",
              HealthCommands::checkPort),
          diagnostics(
              "check_protocol_listener <protocol>",
              "Checks that the node has a listener for a protocol",
              HealthCommands::checkProtocol),
          diagnostics(
              "check_virtual_hosts",
              "Checks that every vhost is running",
              HealthCommands::checkVhosts),
          diagnostics(
                  "check_if_node_is_quorum_critical",
                  "Checks that the queues would stay available without this node",
                  HealthCommands::checkQuorum)
              .alsoIn(Tool.QUEUES),
          diagnostics(
                  "check_if_new_quorum_queue_replicas_have_finished_initial_sync",
                  "Checks that the node's replicas are in sync",
                  HealthCommands::checkSynced)
              .alsoIn(Tool.QUEUES),
          diagnostics(
              "check_for_quorum_queues_without_an_elected_leader <pattern> [--vhost <vhost>] [--across-all-vhosts]",
              "Checks that the matching quorum queues have leaders",
              HealthCommands::checkLeaders),
          diagnostics(
              "check_if_metadata_store_is_initialized",
              "Checks that the node has the cluster's definitions",
              HealthCommands::checkMetadata),
          diagnostics(
              "check_if_metadata_store_is_initialized_with_data",
              "The same",
              HealthCommands::checkMetadata),
          diagnostics(
              "check_certificate_expiration [--unit days|weeks|months|years] [--within <count>]",
              "Checks that no listener's certificate expires soon",
              HealthCommands::checkCertificates),
          diagnostics(
              "check_if_any_deprecated_features_are_used",
              "Checks that no deprecated feature is in use",
              HealthCommands::checkDeprecated),
          diagnostics(
                  "has_reached_target_cluster_size",
                  "Checks that the cluster has the members of cluster_formation.target_cluster_size_hint",
                  HealthCommands::checkSize)
              .alsoIn(Tool.UPGRADE),
          both(
              "node_health_check",
              "Checks that the node is running. Deprecated",
              s -> {
                requireLive(s);
                s.message("Health check passed");
              }));

  private HealthCommands() {}

  private static void ping(CliContext s) {
    s.banner(
        "Will ping %s. This only checks if the OS process is running and accepts the cookie. Timeout: %s ms.",
        s.node(), s.timeoutMs(60));
    requireLive(s);
    s.message("Ping succeeded");
  }

  private static void requireLive(CliContext s) {
    String reason = s.client().get("/node/ping").path("not_live").asText();
    if (!reason.isEmpty()) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE, "Node " + s.node() + " needs a restart: " + reason);
    }
  }

  private static void checkRunning(CliContext s) {
    s.banner("Checking if RabbitMQ is running on node %s ...", s.node());
    requireLive(s);
    boolean running = s.client().status().path("running").asBoolean();
    if (!running) {
      throw CliFailure.error(CliFailure.UNAVAILABLE, describeRunning(s, false));
    }
    s.message("%s", describeRunning(s, true));
  }

  private static void isRunning(CliContext s) {
    s.banner("Asking node %s for its status ...", s.node());
    boolean running = s.client().status().path("running").asBoolean();
    String text = describeRunning(s, running);
    s.result(text, JsonMappers.object().put("result", running).put("message", text));
  }

  private static String describeRunning(CliContext s, boolean running) {
    return "RabbitMQ on node "
        + s.node()
        + (running
            ? " is fully booted and running"
            : " is not running or has not fully booted yet (check with is_booting)");
  }

  private static void isBooting(CliContext s) {
    s.banner("Asking node %s for its boot status ...", s.node());
    boolean booting = s.client().status().path("booting").asBoolean();
    String text =
        "RabbitMQ on node "
            + s.node()
            + (booting
                ? " is booting"
                : " is fully booted (check with is_running), stopped or has not started booting yet");
    s.result(text, JsonMappers.object().put("result", booting).put("message", text));
  }

  private static void alarms(CliContext s) {
    s.banner("Asking node %s to report any known resource alarms ...", s.node());
    List<Alarm> all = Alarm.inCluster(s);
    if (all.isEmpty()) {
      StringBuilder warnings = new StringBuilder();
      s.client()
          .get(api("health", "checks", "alarms"))
          .path("warnings")
          .forEach(warning -> warnings.append("\nWarning: ").append(warning.asText()));
      s.message("Node %s reported no alarms, local or clusterwide%s", s.node(), warnings);
      return;
    }
    ObjectNode json = JsonMappers.object();
    json.set(
        "global",
        CliJson.array(Alarm.lines(all.stream().filter(a -> !a.node().equals(s.node())).toList())));
    json.set(
        "local",
        CliJson.array(Alarm.lines(all.stream().filter(a -> a.node().equals(s.node())).toList())));
    json.put("message", "Node " + s.node() + " reported alarms").put("result", "ok");
    s.result(String.join("\n", Alarm.lines(all)), json);
  }

  private static void checkAlarms(CliContext s, boolean local) {
    s.banner("Asking node %s to report any local resource alarms ...", s.node());
    List<Alarm> alarms =
        local ? Alarm.of(s.client().get(api("nodes", s.node()))) : Alarm.inCluster(s);
    if (!alarms.isEmpty()) {
      String text = String.join("\n", Alarm.lines(alarms));
      throw local
          ? CliFailure.error(CliFailure.UNAVAILABLE, text)
          : CliFailure.plain(CliFailure.UNAVAILABLE, text);
    }
    passed(
        s,
        "Node "
            + s.node()
            + " reported no "
            + (local ? "local alarms" : "alarms, local or clusterwide"));
  }

  private static void checkConnectivity(CliContext s) {
    String address = s.args().option("address", "");
    s.banner(
        "Testing TCP connections to all active listeners on node %s using %s ...",
        s.node(), address.isEmpty() ? "hostname resolution" : "IP address " + address);
    String host = address.isEmpty() ? s.node().substring(s.node().indexOf('@') + 1) : address;
    SortedSet<Integer> ports = ports(s);
    List<String> failures = new ArrayList<>();
    for (int port : ports) {
      s.banner("Will connect to %s:%s", host, port);
      try {
        Dialer.socket(host, port, (int) s.timeoutMs(30)).close();
      } catch (IOException e) {
        failures.add(port + " (" + e.getMessage() + ")");
      }
    }
    if (!failures.isEmpty()) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          "Connection to ports of the following listeners on node %s failed: %s"
              .formatted(s.node(), join(failures)));
    }
    s.message(
        "Successfully connected to ports %s on node %s (using %s)",
        join(ports),
        s.node(),
        address.isEmpty() ? "node hostname resolution" : "IP address " + address);
  }

  private static void checkPort(CliContext s) {
    int port = CliArguments.integer("The port", s.args().get(0));
    s.banner("Asking node %s if there's an active listener on port %s ...", s.node(), port);
    SortedSet<Integer> ports = ports(s);
    if (!ports.contains(port)) {
      throw CliFailure.plain(
          CliFailure.UNAVAILABLE,
          "No listener for port %s is active on node %s. Found listeners that use the following ports: %s"
              .formatted(port, s.node(), join(ports)));
    }
    s.message("A listener for port %s is running on node %s.", port, s.node());
  }

  private static void checkProtocol(CliContext s) {
    String asked = s.args().get(0).toLowerCase(Locale.ROOT);
    String protocol = ListenerNames.canonical(asked);
    s.banner("Asking node %s if there's an active listener for protocol %s ...", s.node(), asked);
    Set<String> protocols =
        new TreeSet<>(s.client().status().path("listeners").findValuesAsText("protocol"));
    if (!protocols.contains(protocol)) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          "No listener for protocol %s is active on node %s. Found listeners for the following protocols: %s"
              .formatted(protocol, s.node(), join(protocols)));
    }
    s.message("A listener for protocol %s is running on node %s.", protocol, s.node());
  }

  private static void checkVhosts(CliContext s) {
    s.banner("Checking if all vhosts are running on node %s ...", s.node());
    s.client().get(api("health/checks/virtual-hosts"));
    passed(s, "Node " + s.node() + " reported all vhosts as running");
  }

  private static void checkQuorum(CliContext s) {
    s.banner("Checking if node %s is critical for quorum of any queues/streams ...", s.node());
    boolean alone = s.client().get(api("health/checks/node-is-quorum-critical")).has("reason");
    passed(
        s,
        "Node "
            + s.node()
            + (alone
                ? " seems to be the only one in a single node cluster, the check does not apply"
                : " reported no queues/streams with minimum quorum"));
  }

  private static void checkSynced(CliContext s) {
    s.banner("Checking if node %s runs promotable replicas of any queues ...", s.node());
    s.client().get(api("health/checks/replicas-in-sync"));
    passed(s, "Node " + s.node() + " reported no queues with promotable replicas");
  }

  private static void checkLeaders(CliContext s) {
    CliArguments args = s.args();
    boolean all = args.has("across-all-vhosts");
    s.banner(
        "Checking leader replicas of quorum queues matching '%s' %s ...",
        args.get(0), all ? "across all vhosts" : "in vhost " + args.vhost());
    String check = "health/checks/quorum-queues-without-elected-leaders";
    s.client()
        .get(
            all
                ? api(check, "all-vhosts", "pattern", args.get(0))
                : api(check, "vhost", args.vhost(), "pattern", args.get(0)));
    passed(
        s, "Node " + s.node() + " reported all quorum queue as having responsive leader replicas");
  }

  private static void checkMetadata(CliContext s) {
    s.banner("Checking if metadata store on node %s has finished initializing ...", s.node());
    s.client().get(api("health/checks/metadata-store/initialized"));
    passed(s, "Metadata store on node " + s.node() + " has completed its initialization");
  }

  private static void checkCertificates(CliContext s) {
    String within = Integer.toString(s.args().number("within", 4));
    String unit = s.args().option("unit", "weeks").toLowerCase(Locale.ROOT);
    s.banner("Checking certificate expiration for all certificates on node %s ...", s.node());
    s.client().get(api("health/checks/certificate-expiration", within, unit));
    passed(s, "No certificates are expiring within " + within + " " + unit + ".");
  }

  private static void checkDeprecated(CliContext s) {
    s.banner("Checking if any deprecated features are used ...");
    List<String> used = s.client().get(api("deprecated-features/used")).findValuesAsText("name");
    if (!used.isEmpty()) {
      throw CliFailure.error(CliFailure.UNAVAILABLE, "These are in use: " + join(used));
    }
    passed(s, "Cluster reported no deprecated features in use");
  }

  private static void checkSize(CliContext s) {
    s.banner("Checking if target cluster size has been reached on node %s ...", s.node());
    s.client().get(api("health/checks/reached-target-cluster-size"));
    passed(s, "Target cluster size has been reached on node " + s.node());
  }

  static void passed(CliContext s, String text) {
    if (s.isJson() || !s.args().has("silent")) {
      s.result(text, JsonMappers.object().put("result", "ok"));
    }
  }

  private static SortedSet<Integer> ports(CliContext s) {
    SortedSet<Integer> ports = new TreeSet<>();
    s.client()
        .status()
        .path("listeners")
        .forEach(listener -> ports.add(listener.path("port").asInt()));
    return ports;
  }

  private static String join(Collection<?> values) {
    return String.join(", ", values.stream().map(String::valueOf).toList());
  }
}
