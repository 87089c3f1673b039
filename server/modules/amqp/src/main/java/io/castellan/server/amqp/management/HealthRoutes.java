package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ANYONE;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.amqp.catalog.MemberTracker;
import io.castellan.server.amqp.catalog.PlacedTopics;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.ListenerNames;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.NamePattern;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.tls.TlsContext;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The probes. One that fails gets 503. */
record HealthRoutes(AmqpBroker broker, NodeReporter reporter) {
  private static final Map<String, ChronoUnit> UNITS =
      Map.of(
          "days",
          ChronoUnit.DAYS,
          "weeks",
          ChronoUnit.WEEKS,
          "months",
          ChronoUnit.MONTHS,
          "years",
          ChronoUnit.YEARS);

  void addTo(ManagementRoutes routes) {
    routes.add("GET aliveness-test/{vhost}", MEMBER, this::aliveness);
    add(
        routes,
        "alarms",
        request -> alarms(broker.members().running(), "There are alarms in effect in the cluster"));
    add(
        routes,
        "local-alarms",
        request -> alarms(List.of(broker.self()), "There are alarms in effect on the node"));
    for (String check :
        List.of(
            "virtual-hosts",
            "metadata-store/initialized",
            "metadata-store/initialized/with-data")) {
      add(routes, check, request -> inCluster());
    }
    add(routes, "is-in-service", request -> inService());
    add(routes, "reached-target-cluster-size", request -> targetSize());
    routes.add("GET healthchecks/node", ANYONE, request -> inCluster());
    routes.add("GET healthchecks/node/{name}", ANYONE, this::node);
    String leaderless = "quorum-queues-without-elected-leaders/";
    for (String scope : List.of("all-vhosts", "vhost/{name}")) {
      add(routes, leaderless + scope, this::leaderless);
      add(routes, leaderless + scope + "/pattern/{pattern}", this::leaderless);
    }
    add(routes, "ready-to-serve-clients", request -> ready());
    add(routes, "below-node-connection-limit", request -> belowLimit());
    add(routes, "port-listener/{port}", this::port);
    add(routes, "protocol-listener/{protocols}", this::protocols);
    add(routes, "node-is-quorum-critical", this::quorumCritical);
    add(routes, "replicas-in-sync", this::synced);
    add(routes, "certificate-expiration/{within}/{unit}", this::certificates);
  }

  private static void add(ManagementRoutes routes, String check, ManagementRoutes.Handler handler) {
    routes.add("GET health/checks/" + check, ANYONE, handler);
  }

  private static ManagementResponse ok(Object... fields) {
    return ManagementResponse.ok(ManagementJson.add(ManagementJson.object("status", "ok"), fields));
  }

  private static ManagementResponse failed(String reason, Object... fields) {
    return ManagementResponse.of(
        503,
        ManagementJson.add(ManagementJson.object("status", "failed", "reason", reason), fields));
  }

  private ManagementResponse aliveness(ManagementRequest request) {
    ApiException.found(broker.definitions().vhost(request.path("vhost")));
    return inCluster();
  }

  private ManagementResponse node(ManagementRequest request) {
    Member node =
        broker.members().all().stream()
            .filter(member -> member.name().equals(request.path("name")))
            .findAny()
            .orElseThrow(ApiException::notFound);
    return broker.members().isRunning(node.brokerId()) ? inCluster() : failed("nodedown");
  }

  /** Counts members that are down too, or one lost node would fail the start of every other. */
  private ManagementResponse targetSize() {
    int target = broker.config().formation().targetSize();
    int size = broker.members().all().size();
    return size >= target
        ? ok()
        : failed(
            "target cluster size not reached: " + size + " of " + target + " nodes have joined",
            "online",
            broker.members().running().size(),
            "target",
            target);
  }

  /** The rest of the node's readiness does not count, because queues outlast a lost controller. */
  private ManagementResponse inService() {
    return okUnless(reporter.checks().reasonNotInService(), reporter.nodeHealth().reasonStalled());
  }

  private ManagementResponse inCluster() {
    return okUnless(reporter.checks().reasonNotInCluster(), reporter.nodeHealth().reasonNotLive());
  }

  private static ManagementResponse okUnless(@Nullable String first, @Nullable String second) {
    String reason = first != null ? first : second;
    return reason == null ? ok() : failed(reason);
  }

  private ManagementResponse ready() {
    ManagementResponse service =
        okUnless(reporter.checks().reasonNotReady(), reporter.nodeHealth().reasonStalled());
    if (service.status() != 200) {
      return service;
    }
    return reporter.ports().stream()
            .anyMatch(port -> port.protocol().matches(".*(amqp|mqtt|stomp).*"))
        ? belowLimit()
        : failed(AmqpChecks.NO_LISTENERS);
  }

  private ManagementResponse belowLimit() {
    Connections.Churn churn = reporter.connections().churn();
    long open = churn.connectionsOpened() - churn.connectionsClosed();
    int limit = broker.config().connectionMax();
    return open < limit
        ? ok()
        : failed("node connection limit is reached", "limit", limit, "connections", open);
  }

  private ManagementResponse alarms(List<Member> members, String reason) {
    List<ObjectNode> alarms = new ArrayList<>();
    for (Member member : members) {
      MemberTracker.Beat beat = broker.members().beat(member.brokerId());
      if (beat != null && beat.memoryAlarm()) {
        alarms.add(ManagementJson.object("node", member.name(), "resource", "memory"));
      }
      if (beat != null && beat.diskAlarm()) {
        alarms.add(ManagementJson.object("node", member.name(), "resource", "disk"));
      }
    }
    if (!alarms.isEmpty()) {
      return failed(reason, "alarms", alarms);
    }
    // A full store blocks no publisher, so it must not fail a probe.
    List<String> warnings = broker.catalog().limits().warnings(broker.definitions());
    return warnings.isEmpty() ? ok() : ok("warnings", warnings);
  }

  private ManagementResponse port(ManagementRequest request) {
    if (!request.path("port").matches("\\d{1,9}")) {
      throw ApiException.badRequest("Invalid port");
    }
    int port = Integer.parseInt(request.path("port"));
    List<Integer> ports = reporter.ports().stream().map(NodeReporter.Listening::port).toList();
    return ports.contains(port)
        ? ok("port", port)
        : failed("No active listener", "missing", port, "ports", ports);
  }

  private ManagementResponse protocols(ManagementRequest request) {
    List<String> active =
        reporter.ports().stream()
            .map(NodeReporter.Listening::protocol)
            .distinct()
            .sorted()
            .toList();
    List<String> missing =
        Stream.of(request.path("protocols").split(","))
            .map(ListenerNames::canonical)
            .filter(name -> !active.contains(name))
            .toList();
    return missing.isEmpty()
        ? ok("protocols", active)
        : failed("No active listener", "missing", missing, "protocols", active);
  }

  /** Fails if this node's loss would stop the cluster, or a replicated queue, stream or topic. */
  private ManagementResponse quorumCritical(ManagementRequest request) {
    if (broker.members().all().size() == 1) {
      return ok("reason", "single node cluster");
    }
    PlacedTopics topics = broker.membership().topics();
    Map<String, List<Integer>> partitions = topics.select(this::isCritical);
    List<Queue> critical = Listing.sorted(topics.queuesIn(partitions));
    List<ObjectNode> visible = describe(request, critical);
    if (!critical.isEmpty()) {
      return failed(
          "There are quorum queues that would lose their quorum if the target node is shut down",
          "queues",
          visible);
    }

    StopVerdict node = BlockingWait.result(reporter.nodeHealth().canStop());
    if (node.losesQuorum() || partitions.containsKey(InternalTopic.DEFINITIONS.topic())) {
      return failed(
          "The metadata store would lose its quorum if the target node is shut down",
          "queues",
          visible);
    }
    return node.answer() == StopVerdict.Answer.NOT_NOW
        ? failed("The target node " + node.text(), "queues", visible)
        : ok();
  }

  private ManagementResponse leaderless(ManagementRequest request) {
    String pattern = ReplicaRoutes.pattern(request.has("pattern") ? request.path("pattern") : "");
    PlacedTopics topics = broker.membership().topics();
    Map<String, List<Integer>> partitions =
        topics.select((topic, partition) ->
            topic.kind() == TopicView.Kind.QUORUM && !hasLeader(topic.partitions().get(partition)));
    List<ObjectNode> queues =
        describe(
            request,
            Listing.sorted(
                topics
                    .queuesIn(partitions)
                    .filter(
                        queue -> !request.has("name") || queue.vhost().equals(request.path("name")))
                    .filter(queue -> NamePattern.matches(pattern, queue.name()))));
    return queues.isEmpty()
        ? ok()
        : failed("Detected quorum queues without an elected leader", "queues", queues);
  }

  private boolean hasLeader(LogCluster.Placement now) {
    return now.leader() >= 0 && broker.members().isRunning(now.leader());
  }

  /** Fails while a replica on this node is not in sync, or is loading its queues. */
  private ManagementResponse synced(ManagementRequest request) {
    int self = broker.self().brokerId();
    PlacedTopics topics = broker.membership().topics();
    Map<String, List<Integer>> behind =
        topics.select((topic, partition) ->
            topic.partitions().get(partition).replicas().contains(self)
                && !topic.partitions().get(partition).isr().contains(self));
    return behind.isEmpty()
        ? okUnless(broker.shards().reasonLoading(true), null)
        : failed(
            "Replicas on this node are still catching up",
            "queues",
            describe(request, Listing.sorted(topics.queuesIn(behind))));
  }

  private List<ObjectNode> describe(ManagementRequest request, List<Queue> queues) {
    return queues.stream()
        .filter(queue -> request.caller().maySee(broker.definitions(), queue.vhost()))
        .map(queue ->
            ManagementJson.object(
                "name",
                queue.name(),
                "virtual_host",
                queue.vhost(),
                "readable_name",
                queue.toString(),
                "type",
                queue.type().label()))
        .toList();
  }

  /** A stream that was declared with one replica does not count, or no restart could ever begin. */
  private boolean isCritical(TopicView topic, int partition) {
    return topic.replicas() > 1 && !reporter.checks().canStop(topic, partition).isSafe();
  }

  private ManagementResponse certificates(ManagementRequest request) {
    ChronoUnit unit = UNITS.get(request.path("unit"));
    if (unit == null) {
      throw ApiException.badRequest(
          "Time unit not recognised. Supported units: days, weeks, months, years.");
    } else if (!request.path("within").matches("\\d{1,6}")) {
      throw ApiException.badRequest("Invalid expiration value.");
    }
    Instant limit =
        Instant.ofEpochMilli(broker.clock().wallClockMs())
            .plus(unit.getDuration().multipliedBy(Long.parseLong(request.path("within"))));
    AmqpConfig config = broker.config();
    List<ObjectNode> expiring = new ArrayList<>();
    for (AmqpConfig.Listener listener :
        Stream.of(
                config.listeners(),
                config.pluginKeys().listeners(broker.plugins()),
                config.managementListeners(),
                config.prometheusListeners(),
                List.of(
                    new AmqpConfig.Listener(config.clusterAddress(), config.clusterTls().server())))
            .flatMap(List::stream)
            .toList()) {
      Stream.ofNullable(listener.tls())
          .flatMap(tls -> TlsContext.certificates(tls).stream())
          .map(certificate -> certificate.getNotAfter().toInstant())
          .filter(limit::isAfter)
          .min(Comparator.naturalOrder())
          .ifPresent(end ->
              expiring.add(
                  ManagementJson.object(
                      "node",
                      broker.self().name(),
                      "port",
                      listener.address().getPort(),
                      "certfile_expires_on",
                      end.toString())));
    }
    return expiring.isEmpty() ? ok() : failed("Certificates expiring", "expired", expiring);
  }
}
