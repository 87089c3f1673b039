package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.NamePattern;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.logs.LogCluster.Placement;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The replicas and leaders of queues. They are those of a partition, which many queues share. */
record ReplicaRoutes(AmqpBroker broker) {
  void addTo(ManagementRoutes routes) {
    routes.add("GET queues/quorum/{vhost}/{name}/status", MEMBER, this::status);
    routes.add("POST rebalance/queues", ADMIN, this::startRebalance);
    routes.add("GET stream-topics", ADMIN, this::streamTopics);
    routes.add("POST node/rebalance", ADMIN, this::rebalance);
    routes.add(
        "POST queues/quorum/{vhost}/{name}/replicas/add queues/quorum/replicas/on/{node}/grow",
        ADMIN,
        ReplicaRoutes::refuse);
    routes.add(
        "DELETE queues/quorum/{vhost}/{name}/replicas/delete queues/quorum/replicas/on/{node}/shrink",
        ADMIN,
        ReplicaRoutes::refuse);
  }

  /** Lists the topics that streams have created, which a restore must let them create again. */
  private ManagementResponse streamTopics(ManagementRequest request) {
    return Listing.of(
        request,
        broker
            .definitions()
            .all(TopicLink.class)
            .filter(link ->
                link.created() && link.topicId().equals(broker.cluster().topicId(link.topic())))
            .map(link -> ManagementJson.object("name", link.topic())));
  }

  private static ManagementResponse refuse(ManagementRequest request) {
    throw ApiException.badRequest(
        "Castellan places replicas itself. A node gets its share when it joins, and gives it up with rabbitmqctl reset or forget_cluster_node");
  }

  /** Returns a regular expression from a request, or throws 400. */
  static String pattern(String regex) {
    if (!NamePattern.isValid(regex)) {
      throw ApiException.badRequest(List.of("invalid_regexp", regex));
    }
    return regex;
  }

  private ManagementResponse status(ManagementRequest request) {
    Queue queue = ApiException.found(QueueRoutes.find(broker, request));
    if (queue.type() == QueueType.CLASSIC) {
      return ManagementResponse.of(
          503, ManagementJson.object("status", "failed", "reason", "classic_queue_not_supported"));
    }
    Placement now = ApiException.found(broker.membership().topics().placement(queue));
    return Listing.of(
        request,
        broker.members().all().stream()
            .filter(member -> now.replicas().contains(member.brokerId()))
            .map(member -> replica(member, now)));
  }

  private ObjectNode replica(Member member, Placement now) {
    int id = member.brokerId();
    String state =
        !broker.members().isRunning(id) ? "noproc" : id == now.leader() ? "leader" : "follower";
    return ManagementJson.object(
        "Node Name",
        member.name(),
        "Raft State",
        state,
        "Membership",
        now.isr().contains(id) ? "voter" : "promotable",
        "Term",
        now.leaderEpoch());
  }

  private ManagementResponse startRebalance(ManagementRequest request) {
    var _ = broker.membership().rebalance(topic -> true);
    return ManagementResponse.noContent();
  }

  /** Waits for the rebalance, and returns how many of the chosen queues each node leads. */
  private ManagementResponse rebalance(ManagementRequest request) {
    String type = request.query("type");
    String vhosts = pattern(request.query("vhost_pattern"));
    String names = pattern(request.query("queue_pattern"));
    List<Queue> queues =
        request
            .all(Queue.class)
            .filter(queue ->
                queue.type() != QueueType.DELAY
                    && (type.equals("all") || type.equals(queue.type().label())))
            .filter(queue ->
                NamePattern.matches(vhosts, queue.vhost())
                    && NamePattern.matches(names, queue.name()))
            .toList();
    Set<String> topics =
        queues.stream()
            .flatMap(queue -> Stream.ofNullable(broker.definitions().topicLink(queue.id())))
            .map(TopicLink::topic)
            .collect(Collectors.toSet());
    boolean complete =
        BlockingWait.result(
            broker
                .membership()
                .rebalance(topics::contains)
                .handle((done, timeout) -> timeout == null));

    ObjectNode json = ManagementJson.object("complete", complete);
    for (Member member : broker.members().running()) {
      ObjectNode led = json.withObjectProperty("leaders").putObject(member.name());
      for (Queue queue : queues) {
        Placement now = broker.membership().topics().placement(queue);
        if (now != null && now.leader() == member.brokerId()) {
          led.put(queue.type().label(), led.path(queue.type().label()).asInt() + 1);
        }
      }
    }
    return ManagementResponse.ok(json);
  }
}
