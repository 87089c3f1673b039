package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.ConsumerHeartbeatRequest;
import io.castellan.server.kafka.group.consumer.ConsumerHeartbeatResult;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles ConsumerGroupHeartbeat: a member of a consumer group (KIP-848) joins, stays alive or
 * leaves, and receives its assignment.
 *
 * <p>Versions 0 and 1. In version 0 the coordinator may generate the member ID. From version 1 the
 * member provides it, and may subscribe with a regular expression.
 */
public final class ConsumerGroupHeartbeatHandler
    implements KafkaApiHandler<ConsumerGroupHeartbeat.Request, ConsumerGroupHeartbeat.Response> {
  private final CoordinatorRouter<GroupCoordinatorShard> groups;
  private final Supplier<String> memberIds;

  /**
   * Creates the ConsumerGroupHeartbeat handler.
   *
   * @param memberIds generates a member ID when the request contains none
   */
  public ConsumerGroupHeartbeatHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups, Supplier<String> memberIds) {
    this.groups = groups;
    this.memberIds = memberIds;
  }

  @Override
  public void handle(
      RequestContext context,
      ConsumerGroupHeartbeat.Request request,
      KafkaRequestResponder<ConsumerGroupHeartbeat.Response> responder) {
    ConsumerHeartbeatResult rejection = validate(context, request);
    if (rejection != null) {
      responder.send(encode(rejection));
      return;
    }
    ConsumerHeartbeatRequest heartbeat = decode(context, request);
    context.releaseFrame();
    groups.submit(
        request.groupId(),
        (shard, nowMs, out) ->
            shard.withGroup(
                request.groupId(),
                GroupKind.CONSUMER,
                ConsumerGroup.class,
                request.memberEpoch() == 0,
                group ->
                    group.heartbeat(
                        heartbeat, result -> responder.send(encode(result)), nowMs, out),
                error ->
                    out.respond(
                        responder::send,
                        encode(
                            ConsumerHeartbeatResult.forError(
                                error,
                                error == ErrorCode.GROUP_ID_NOT_FOUND
                                    ? "Consumer group " + request.groupId() + " not found."
                                    : null))),
                nowMs,
                out),
        error -> responder.send(encode(ConsumerHeartbeatResult.forError(error, null))));
  }

  private static @Nullable ConsumerHeartbeatResult validate(
      RequestContext context, ConsumerGroupHeartbeat.Request request) {
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      return ConsumerHeartbeatResult.forError(ErrorCode.GROUP_AUTHORIZATION_FAILED, null);
    }
    List<String> topics = request.subscribedTopicNames();
    if (topics != null) {
      for (String topic : topics) {
        if (!context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic)) {
          return ConsumerHeartbeatResult.forError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null);
        }
      }
    }
    String problem = ConsumerHeartbeatRequestValidator.validate(request, context.version());
    return problem == null
        ? null
        : ConsumerHeartbeatResult.forError(ErrorCode.INVALID_REQUEST, problem);
  }

  private ConsumerHeartbeatRequest decode(
      RequestContext context, ConsumerGroupHeartbeat.Request request) {
    return new ConsumerHeartbeatRequest(
        request.memberId().isEmpty() ? memberIds.get() : request.memberId(),
        request.memberEpoch(),
        request.instanceId(),
        request.rackId(),
        context.clientId(),
        context.connection().clientHost(),
        request.rebalanceTimeoutMs(),
        request.subscribedTopicNames(),
        request.subscribedTopicRegex(),
        request.serverAssignor(),
        owned(request.topicPartitions()),
        topic -> context.canDescribe(ResourceType.TOPIC, topic));
  }

  private static @Nullable Set<TopicIdPartition> owned(
      @Nullable List<ConsumerGroupHeartbeat.Request.TopicPartitions> topics) {
    if (topics == null) {
      return null;
    }
    Set<TopicIdPartition> owned = new HashSet<>();
    topics.forEach(
        topic ->
            topic
                .partitions()
                .forEach(
                    partitionIndex ->
                        owned.add(new TopicIdPartition(topic.topicId(), partitionIndex))));
    return owned;
  }

  private static ConsumerGroupHeartbeat.Response encode(ConsumerHeartbeatResult result) {
    Set<TopicIdPartition> assignment = result.assignment();
    return new ConsumerGroupHeartbeat.Response(
        0,
        result.error().code(),
        result.message(),
        result.error() == ErrorCode.NONE ? result.memberId() : null,
        result.epoch(),
        result.heartbeatIntervalMs(),
        assignment == null ? null : encode(assignment));
  }

  private static ConsumerGroupHeartbeat.Response.Assignment encode(
      Set<TopicIdPartition> assignment) {
    Map<Uuid, List<Integer>> byTopic = new TreeMap<>();
    for (TopicIdPartition partition : new TreeSet<>(assignment)) {
      byTopic
          .computeIfAbsent(partition.topicId(), id -> new ArrayList<>())
          .add(partition.partition());
    }
    List<ConsumerGroupHeartbeat.Response.TopicPartitions> topics = new ArrayList<>();
    byTopic.forEach(
        (topic, partitions) ->
            topics.add(new ConsumerGroupHeartbeat.Response.TopicPartitions(topic, partitions)));
    return new ConsumerGroupHeartbeat.Response.Assignment(topics);
  }
}
