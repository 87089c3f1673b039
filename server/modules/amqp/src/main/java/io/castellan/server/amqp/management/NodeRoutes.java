package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ANYONE;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MONITOR;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.management.NodeReporter.NodeReport;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.metrics.CastellanVersion;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The overview of the cluster, and its nodes. */
record NodeRoutes(AmqpBroker broker, ClusterQuery survey, StatHistory history) {
  static final String PRODUCT = "Castellan";
  static final String VERSION = CastellanVersion.TEXT.isEmpty() ? "unknown" : CastellanVersion.TEXT;

  void addTo(ManagementRoutes routes) {
    routes.add("GET overview", ANYONE, this::overview);
    routes.add(
        "GET version",
        ANYONE,
        request -> ManagementResponse.ok(ManagementJson.of(AmqpBroker.RABBITMQ_VERSION)));
    routes.add(
        "GET auth",
        ANYONE,
        request -> ManagementResponse.ok(ManagementJson.object("oauth_enabled", false)));
    routes.add("GET auth/attempts/{name}", MONITOR, this::logins);
    routes.add("GET nodes", MONITOR, request -> Listing.of(request, nodes()));
    routes.add(
        "GET nodes/{name}",
        MONITOR,
        request ->
            Listing.one(
                request,
                nodes()
                    .filter(node -> node.get("name").asText().equals(request.path("name")))
                    .findAny()
                    .orElseThrow(ApiException::notFound)));
    FeatureFlagRoutes.addTo(routes);

    // Tools ask for these before they do their work. Castellan has none of them.
    routes.add(
        "GET extensions deprecated-features deprecated-features/used",
        ANYONE,
        request -> Listing.of(request, Stream.empty()));
  }

  private ManagementResponse overview(ManagementRequest request) {
    ManagementUser caller = request.caller();
    Definitions definitions = broker.definitions();
    CompletableFuture<Map<Member, NodeReport>> reports =
        caller.isMonitor() ? survey.ask(NodeReporter.NODE, true) : completedFuture(Map.of());
    StatTotals tally = BlockingWait.result(survey.totals());
    Predicate<String> visible = vhost -> caller.maySee(definitions, vhost);
    List<String> vhosts =
        caller.isMonitor()
            ? List.of("")
            : definitions.all(Vhost.class).map(Vhost::name).filter(visible).toList();
    Rates rates = new Rates(history, request, !caller.isMonitor());
    Function<StatGroup, ObjectNode> sum =
        stat -> {
          List<StatGroup.Key> keys = vhosts.stream().map(stat::ofVhost).toList();
          return rates.add(JsonMappers.object(), stat, keys, tally.get(stat, keys));
        };
    long[] objects =
        tally.get(StatGroup.OBJECTS, vhosts.stream().map(StatGroup.OBJECTS::ofVhost).toList());
    ObjectNode totals =
        ManagementJson.object(
            "connections", objects[0], "channels", objects[1], "consumers", objects[2]);
    totals.put(
        "exchanges",
        definitions.all(Exchange.class).filter(exchange -> visible.test(exchange.vhost())).count());
    totals.put(
        "queues",
        definitions
            .all(Queue.class)
            .filter(queue -> queue.type() != QueueType.DELAY && visible.test(queue.vhost()))
            .count());

    ObjectNode json =
        ManagementJson.add(
            versions(),
            "management_version",
            AmqpBroker.RABBITMQ_VERSION,
            "product_name",
            PRODUCT,
            "product_version",
            VERSION,
            "cluster_name",
            broker.clusterName());
    ManagementJson.add(
        json,
        "cluster_tags",
        JsonMappers.object(),
        "node_tags",
        JsonMappers.object(),
        "default_queue_type",
        broker.config().defaultQueueType(),
        "exchange_types",
        exchangeTypes());
    ManagementJson.add(
        json,
        "rates_mode",
        "basic",
        "disable_stats",
        false,
        "enable_queue_totals",
        false,
        "is_op_policy_updating_enabled",
        true,
        "statistics_db_event_queue",
        0);
    List<Integer> ages = List.of(600, 3600, 28_800, 86_400);
    ManagementJson.add(
        json,
        "sample_retention_policies",
        ManagementJson.object("global", ages, "basic", ages, "detailed", List.of()));
    ManagementJson.add(
        json,
        "message_stats",
        sum.apply(StatGroup.TRAFFIC),
        "queue_totals",
        sum.apply(StatGroup.LENGTHS),
        "object_totals",
        totals);
    rates.add(
        json.putObject("churn_rates"),
        StatGroup.CHURN.ofCluster(),
        tally.get(StatGroup.CHURN.ofCluster()));
    if (caller.isMonitor()) {
      json.put("node", broker.self().name());
      addListeners(json, BlockingWait.result(reports));
    }
    return Listing.one(request, json);
  }

  private void addListeners(ObjectNode json, Map<Member, NodeReport> reports) {
    ArrayNode listeners = json.putArray("listeners");
    ArrayNode contexts = json.putArray("contexts");
    reports.forEach((member, report) -> {
      for (NodeReporter.Listening port : report.ports()) {
        boolean tls = port.protocol().endsWith("/ssl") || port.protocol().startsWith("https");
        listeners.add(
            ManagementJson.object(
                "node",
                member.name(),
                "protocol",
                port.protocol(),
                "ip_address",
                port.address(),
                "port",
                port.port(),
                "socket_opts",
                List.of(),
                "tls",
                tls));
        if (port.protocol().matches("https?")) {
          contexts.add(
              ManagementJson.object(
                  "node",
                  member.name(),
                  "description",
                  "RabbitMQ Management",
                  "path",
                  broker.config().managementPathPrefix() + "/",
                  "port",
                  Integer.toString(port.port())));
        }
      }
    });
  }

  /** Clients require {@code erlang_version}, and some compare it. There is no such runtime here. */
  private static ObjectNode versions() {
    return ManagementJson.object(
        "rabbitmq_version",
        AmqpBroker.RABBITMQ_VERSION,
        "castellan_version",
        VERSION,
        "erlang_version",
        "0",
        "erlang_full_version",
        "Java " + Runtime.version());
  }

  private static List<ObjectNode> exchangeTypes() {
    return Exchange.TYPES.stream()
        .map(type ->
            ManagementJson.object(
                "name", type, "description", "The " + type + " exchange", "enabled", true))
        .toList();
  }

  private ManagementResponse logins(ManagementRequest request) {
    NodeReport node =
        BlockingWait.result(survey.ask(NodeReporter.NODE, true)).entrySet().stream()
            .filter(report -> report.getKey().name().equals(request.path("name")))
            .findAny()
            .orElseThrow(ApiException::notFound)
            .getValue();
    return Listing.of(
        request,
        node.logins().stream()
            .map(counts ->
                ManagementJson.object(
                    "protocol",
                    counts.protocol(),
                    "auth_attempts",
                    counts.succeeded() + counts.failed(),
                    "auth_attempts_succeeded",
                    counts.succeeded(),
                    "auth_attempts_failed",
                    counts.failed())));
  }

  private Stream<ObjectNode> nodes() {
    Map<Member, NodeReport> reports = BlockingWait.result(survey.ask(NodeReporter.NODE, true));
    return broker.members().all().stream()
        .sorted(Comparator.comparing(Member::name))
        .map(member -> render(member, reports.get(member)));
  }

  private ObjectNode render(Member member, @Nullable NodeReport node) {
    ObjectNode json =
        ManagementJson.object(
            "name",
            member.name(),
            "type",
            "disc",
            "running",
            node != null,
            "being_drained",
            broker.members().isInMaintenance(member.brokerId()),
            "partitions",
            List.of(),
            "cluster_links",
            List.of());
    if (node == null) {
      return json;
    }
    ManagementJson.add(
        json,
        "os_pid",
        Long.toString(node.pid()),
        "uptime",
        node.uptimeMs(),
        "processors",
        node.processors(),
        "fd_used",
        node.openFiles(),
        "fd_total",
        node.maxFiles());
    ManagementJson.add(
        json,
        "mem_used",
        node.memoryUsed(),
        "mem_limit",
        node.memoryLimit(),
        "mem_alarm",
        node.memoryAlarm());
    ManagementJson.add(
        json,
        "disk_free",
        node.diskFree(),
        "disk_free_limit",
        node.diskLimit(),
        "disk_free_alarm",
        node.diskAlarm());
    ManagementJson.add(
        json,
        "db_dir",
        node.dataDir(),
        "config_files",
        node.configFiles(),
        "log_files",
        List.of("<stdout>"),
        "enabled_plugins",
        node.plugins());
    // rabbitmqadmin requires these figures of the Erlang runtime.
    ManagementJson.add(json, "run_queue", 0, "proc_total", 0, "sockets_total", 0);
    return ManagementJson.add(json, "rates_mode", "basic", "exchange_types", exchangeTypes())
        .setAll(versions());
  }
}
