package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.ExclusiveQueues;
import io.castellan.server.amqp.broker.TopicBridge;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.Policies;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.logs.LogCluster;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Queues. */
record QueueRoutes(AmqpBroker broker, ClusterQuery survey, StatHistory history) {
  static final String QOS0_TYPE = "rabbit_mqtt_qos0_queue";

  /** A queue that has not been used for this long has {@code idle_since}. */
  private static final long IDLE_MS = 5000;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSxxx", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  void addTo(ManagementRoutes routes) {
    routes.add("GET queues queues/detailed queues/{vhost}", MEMBER, this::list);
    routes.add("GET queues/{vhost}/{name}", MEMBER, this::get);
    routes.add("GET queues/{vhost}/{name}/feed", ADMIN, this::feed);
    routes.add("PUT queues/{vhost}/{name}", MEMBER, this::put);
    routes.add("DELETE queues/{vhost}/{name}", MEMBER, this::delete);
    routes.add("DELETE queues/{vhost}/{name}/contents", MEMBER, this::purge);
  }

  /** Returns the queue that a path names, or null. */
  static @Nullable Queue find(AmqpBroker broker, ManagementRequest request) {
    Queue queue = broker.definitions().queue(request.vhost(), request.path("name"));
    return queue == null || queue.type() == QueueType.DELAY ? null : queue;
  }

  /** Returns whether RabbitMQ would give a queue its type for clean MQTT sessions at QoS 0. */
  static boolean isQos0(Queue queue) {
    return isCleanSession(queue) && queue.name().endsWith("qos0");
  }

  /** RabbitMQ shows these queues as durable, although they end with their MQTT connection. */
  private static boolean isCleanSession(Queue queue) {
    return queue.isExclusive() && queue.name().startsWith("mqtt-subscription-");
  }

  private ManagementResponse list(ManagementRequest request) {
    List<Queue> queues =
        Listing.sorted(request.all(Queue.class).filter(queue -> queue.type() != QueueType.DELAY));
    Map<Long, QueueStats> stats = BlockingWait.result(survey.queues(queues));
    Rates rates = new Rates(history, request, false);
    return Listing.of(
        request,
        queues,
        Queue::name,
        queue -> render(request, queue, stats.get(queue.id()), rates));
  }

  private ManagementResponse get(ManagementRequest request) {
    Queue queue = ApiException.found(find(broker, request));
    CompletableFuture<List<ConnectionInfo>> clients =
        survey.connections(new NodeReporter.Filter(queue.vhost(), "", "", queue.name()));
    QueueStats stats = BlockingWait.result(survey.stats(queue)).orElse(null);
    if (broker.definitions().isDeleted(queue.id())) {
      throw ApiException.notFound();
    }
    ObjectNode json = render(request, queue, stats, new Rates(history, request, true));
    List<ConnectionInfo> connections = BlockingWait.result(clients);
    List<ConnectionRoutes.Subscriber> consumers =
        ConnectionRoutes.consumers(connections)
            .filter(consumer -> consumer.info().queue().equals(queue.name()))
            .toList();
    Set<Long> active =
        consumers.isEmpty() ? Set.of() : BlockingWait.result(survey.activeConsumers());
    json.put(
        "single_active_consumer_tag",
        consumers.stream()
            .filter(consumer -> active.contains(consumer.info().id()))
            .map(consumer -> consumer.info().tag())
            .findAny()
            .orElse(null));
    String exclusive =
        consumers.stream()
            .filter(consumer -> consumer.info().exclusive())
            .map(consumer -> consumer.info().tag())
            .findAny()
            .orElse(null);
    ManagementJson.add(
        json,
        "consumer_details",
        consumers.stream().map(consumer -> consumer.render(broker, active)).toList(),
        "exclusive_consumer_tag",
        exclusive,
        "incoming",
        List.of(),
        "deliveries",
        List.of());
    connections.stream()
        .filter(connection -> connection.id().equals(queue.owner()))
        .forEach(owner -> json.set("owner_pid_details", ConnectionRoutes.summary(owner)));
    return Listing.one(request, json);
  }

  /** Tells a backup from where to feed the queue again. */
  private ManagementResponse feed(ManagementRequest request) {
    Queue queue = ApiException.found(find(broker, request));
    if (queue.type() == QueueType.STREAM
        || queue.arguments().get(TopicBridge.TOPIC_ARGUMENT) == null) {
      throw ApiException.notFound();
    } else if (broker.definitions().level() < FormatLevel.SCANS) {
      throw ApiException.unavailable("A node's release is too old to find a feed's position");
    }
    List<Long> offsets =
        BlockingWait.result(broker.call(worker -> broker.bridge().position(worker, queue)));
    return ManagementResponse.ok(ManagementJson.object("feed_offsets", offsets));
  }

  /** Renders a queue. One that is unavailable has no counts, as in RabbitMQ. */
  private ObjectNode render(
      ManagementRequest request, Queue queue, @Nullable QueueStats stats, Rates rates) {
    String state =
        stats != null ? "running" : broker.members().isInMinority() ? "minority" : "down";
    ObjectNode json =
        ManagementJson.add(
            DefinitionViews.queue(queue),
            "type",
            isQos0(queue) ? QOS0_TYPE : queue.type().label(),
            "durable",
            queue.durable() || isCleanSession(queue),
            "exclusive",
            queue.isExclusive(),
            "state",
            state);
    addPlacement(json, queue);
    addPolicies(json, queue);
    if (stats == null) {
      return json;
    }
    ManagementJson.add(json, "consumers", stats.consumers(), "memory", stats.heapBytes());
    ManagementJson.add(
        json,
        "message_bytes",
        stats.messageBytes(),
        "message_bytes_ready",
        stats.readyBytes(),
        "message_bytes_unacknowledged",
        stats.unackedBytes());
    if (queue.type() == QueueType.QUORUM || stats.dead() > 0) {
      json.put("messages_dlx", stats.dead()).put("message_bytes_dlx", stats.deadBytes());
    }
    if (stats.idleSinceMs() > 0
        && broker.clock().wallClockMs() - stats.idleSinceMs() > IDLE_MS
        && stats.consumers() == 0) {
      json.put("idle_since", TIME.format(Instant.ofEpochMilli(stats.idleSinceMs())));
    }
    if (!request.isSet("disable_stats")) {
      rates.add(
          json.putObject("message_stats"),
          StatGroup.QUEUE.of(queue.vhost(), queue.name()),
          StatGroup.totals(stats));
    }
    return rates.add(
        json, StatGroup.LENGTHS.of(queue.vhost(), queue.name()), StatGroup.lengths(stats));
  }

  private void addPlacement(ObjectNode json, Queue queue) {
    List<LogCluster.Placement> placements =
        queue.shard().isLocal() ? List.of() : broker.cluster().partitions(queue.shard().topic());
    LogCluster.Placement placement =
        placements.isEmpty() ? null : placements.get(queue.shard().partition());
    int owner = ClusterQuery.owner(broker, queue);
    List<String> nodes =
        names(owner >= 0 || placement == null ? List.of(owner) : placement.replicas());
    json.put("node", nodes.isEmpty() ? broker.self().name() : nodes.get(0));
    if (placement != null) {
      List<Integer> online =
          placement.replicas().stream().filter(broker.cluster().liveBrokers()::contains).toList();
      ManagementJson.add(
          json,
          "leader",
          owner < 0 ? null : json.get("node"),
          "members",
          names(placement.replicas()),
          "online",
          names(online));
    }
  }

  private List<String> names(List<Integer> brokerIds) {
    return brokerIds.stream()
        .flatMap(id -> Stream.ofNullable(broker.definitions().member(id)))
        .map(Member::name)
        .toList();
  }

  private void addPolicies(ObjectNode json, Queue queue) {
    Definitions definitions = broker.definitions();
    Optional.ofNullable(Policies.of(definitions, queue, false))
        .ifPresent(policy -> json.put("policy", policy.name()));
    Optional.ofNullable(Policies.of(definitions, queue, true))
        .ifPresent(policy -> json.put("operator_policy", policy.name()));
    ManagementJson.add(json, "effective_policy_definition", Policies.effective(definitions, queue));
    if (queue.type() == QueueType.QUORUM) {
      long limit = QueueSettings.of(definitions, queue).deliveryLimit();
      ManagementJson.add(json, "delivery_limit", limit == QueueSettings.NONE ? "unlimited" : limit);
    }
  }

  private ManagementResponse put(ManagementRequest request) {
    VhostAccess access = request.access();
    Topology.Declaration declaration = DefinitionParser.typedQueue(request.body());
    boolean created = find(broker, request) == null;
    BlockingWait.result(
        broker.call(worker -> worker.topology().declareQueue(access, declaration, null)));
    return ManagementResponse.put(created);
  }

  private ManagementResponse delete(ManagementRequest request) {
    String name = ApiException.found(find(broker, request)).name();
    VhostAccess access = request.access();
    ExclusiveQueues connection = request.caller().connection(broker);
    boolean ifUnused = request.isSet("if-unused");
    boolean ifEmpty = request.isSet("if-empty");
    BlockingWait.result(
        broker.call(
            worker -> worker.topology().deleteQueue(access, name, ifUnused, ifEmpty, connection)));
    return ManagementResponse.noContent();
  }

  private ManagementResponse purge(ManagementRequest request) {
    Queue queue = ApiException.found(find(broker, request));
    request.access().checkQueue(VhostAccess.Right.READ, queue.name());
    ExclusiveQueues connection = request.caller().connection(broker);
    BlockingWait.result(
        broker.call(worker ->
            worker
                .queues(queue)
                .purge(worker.topology().queue(queue.vhost(), queue.name(), connection))));
    return ManagementResponse.noContent();
  }
}
