package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.share.ShareHeartbeat;
import io.castellan.server.kafka.group.share.ShareHeartbeatResult;
import io.castellan.server.kafka.shard.KeyedShards;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles ShareGroupHeartbeat: a share group member joins, stays alive or leaves, and receives its
 * assignment (KIP-932).
 *
 * <p>Version 1.
 */
public final class ShareGroupHeartbeatHandler
    implements Handler<ShareGroupHeartbeat.Request, ShareGroupHeartbeat.Response> {
  private final ShareGroups groups;

  public ShareGroupHeartbeatHandler(KeyedShards<GroupShard> shards) {
    this.groups = new ShareGroups(shards);
  }

  @Override
  public void handle(
      RequestContext context,
      ShareGroupHeartbeat.Request request,
      Answer<ShareGroupHeartbeat.Response> answer) {
    ShareHeartbeatResult refusal = refuse(context, request);
    if (refusal != null) {
      answer.send(encode(refusal));
      return;
    }
    ShareHeartbeat heartbeat =
        new ShareHeartbeat(
            request.memberId(),
            request.memberEpoch(),
            request.rackId(),
            context.clientId(),
            context.connection().clientHost(),
            request.subscribedTopicNames());
    context.releaseFrame();
    groups.ask(
        request.groupId(),
        request.memberEpoch() == 0,
        (group, nowMs, out) ->
            group.heartbeat(heartbeat, result -> answer.send(encode(result)), nowMs, out),
        error ->
            answer.send(
                encode(
                    ShareHeartbeatResult.refused(
                        error,
                        error == ErrorCode.GROUP_ID_NOT_FOUND
                            ? (request.memberEpoch() < 0 ? "Group " : "Share group ")
                                + request.groupId()
                                + " not found."
                            : null))));
  }

  private static @Nullable ShareHeartbeatResult refuse(
      RequestContext context, ShareGroupHeartbeat.Request request) {
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      return ShareHeartbeatResult.refused(ErrorCode.GROUP_AUTHORIZATION_FAILED, null);
    }
    List<String> topics = request.subscribedTopicNames();
    if (topics != null) {
      for (String topic : topics) {
        if (!context.mayWithTopic(Operation.DESCRIBE, topic)) {
          return ShareHeartbeatResult.refused(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null);
        }
      }
    }
    String wrong = complain(request);
    return wrong == null ? null : ShareHeartbeatResult.refused(ErrorCode.INVALID_REQUEST, wrong);
  }

  /**
   * Returns the error message for a request that is invalid regardless of the group's state, or
   * null.
   */
  static @Nullable String complain(ShareGroupHeartbeat.Request request) {
    String rack = request.rackId();
    if (request.memberId().isBlank()) {
      return "MemberId can't be empty.";
    }
    if (request.groupId().isBlank()) {
      return "GroupId can't be empty.";
    }
    if (rack != null && rack.isBlank()) {
      return "RackId can't be empty.";
    }
    if (request.memberEpoch() < -1) {
      return "MemberEpoch is invalid.";
    }
    List<String> topics = request.subscribedTopicNames();
    return request.memberEpoch() == 0 && (topics == null || topics.isEmpty())
        ? "SubscribedTopicNames must be set in first request."
        : MemberText.complain("Subscription", MemberText.ofNames(topics));
  }

  private static ShareGroupHeartbeat.Response encode(ShareHeartbeatResult result) {
    Set<TopicIdPartition> assignment = result.assignment();
    return new ShareGroupHeartbeat.Response(
        0,
        result.error().code(),
        result.message(),
        result.error() == ErrorCode.NONE ? result.memberId() : null,
        result.epoch(),
        result.heartbeatIntervalMs(),
        assignment == null
            ? null
            : new ShareGroupHeartbeat.Response.Assignment(
                byTopic(assignment).entrySet().stream()
                    .map(
                        topic ->
                            new ShareGroupHeartbeat.Response.TopicPartitions(
                                topic.getKey(), topic.getValue()))
                    .toList()));
  }

  /** Returns the sorted partition indexes of each topic. */
  static Map<Uuid, List<Integer>> byTopic(Set<TopicIdPartition> partitions) {
    Map<Uuid, List<Integer>> byTopic = new TreeMap<>();
    for (TopicIdPartition partition : new TreeSet<>(partitions)) {
      byTopic
          .computeIfAbsent(partition.topicId(), id -> new ArrayList<>())
          .add(partition.partition());
    }
    return byTopic;
  }
}
