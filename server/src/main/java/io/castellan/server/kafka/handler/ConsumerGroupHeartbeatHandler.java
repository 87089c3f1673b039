package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.HeartbeatRequest;
import io.castellan.server.kafka.group.consumer.HeartbeatResult;
import io.castellan.server.kafka.shard.KeyedShards;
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
    implements Handler<ConsumerGroupHeartbeat.Request, ConsumerGroupHeartbeat.Response> {
  private final KeyedShards<GroupShard> groups;
  private final Supplier<String> memberIds;

  /**
   * Creates the handler.
   *
   * @param memberIds generates IDs for members that send none
   */
  public ConsumerGroupHeartbeatHandler(KeyedShards<GroupShard> groups, Supplier<String> memberIds) {
    this.groups = groups;
    this.memberIds = memberIds;
  }

  @Override
  public void handle(
      RequestContext context,
      ConsumerGroupHeartbeat.Request request,
      Answer<ConsumerGroupHeartbeat.Response> answer) {
    HeartbeatResult refusal = refuse(context, request);
    if (refusal != null) {
      answer.send(encode(refusal));
      return;
    }
    HeartbeatRequest heartbeat = decode(context, request);
    context.releaseFrame();
    groups.submit(
        request.groupId(),
        (shard, nowMs, out) ->
            shard.ask(
                request.groupId(),
                GroupKind.CONSUMER,
                ConsumerGroup.class,
                request.memberEpoch() == 0,
                group ->
                    group.heartbeat(heartbeat, result -> answer.send(encode(result)), nowMs, out),
                error ->
                    out.answer(
                        answer::send,
                        encode(
                            HeartbeatResult.refused(
                                error,
                                error == ErrorCode.GROUP_ID_NOT_FOUND
                                    ? "Consumer group " + request.groupId() + " not found."
                                    : null))),
                nowMs,
                out),
        error -> answer.send(encode(HeartbeatResult.refused(error, null))));
  }

  private static @Nullable HeartbeatResult refuse(
      RequestContext context, ConsumerGroupHeartbeat.Request request) {
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      return HeartbeatResult.refused(ErrorCode.GROUP_AUTHORIZATION_FAILED, null);
    }
    List<String> topics = request.subscribedTopicNames();
    if (topics != null) {
      for (String topic : topics) {
        if (!context.mayWithTopic(Operation.DESCRIBE, topic)) {
          return HeartbeatResult.refused(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null);
        }
      }
    }
    String wrong = HeartbeatForm.complain(request, context.version());
    return wrong == null ? null : HeartbeatResult.refused(ErrorCode.INVALID_REQUEST, wrong);
  }

  private HeartbeatRequest decode(RequestContext context, ConsumerGroupHeartbeat.Request request) {
    return new HeartbeatRequest(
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
        topic -> context.sees(ResourceType.TOPIC, topic));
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
                .forEach(number -> owned.add(new TopicIdPartition(topic.topicId(), number))));
    return owned;
  }

  private static ConsumerGroupHeartbeat.Response encode(HeartbeatResult result) {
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
