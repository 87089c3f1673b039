package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.share.ShareHeartbeatRequest;
import io.castellan.server.kafka.group.share.ShareHeartbeatResult;
import io.castellan.server.kafka.handler.GroupMemberMetadataSizeLimit;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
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
    implements KafkaApiHandler<ShareGroupHeartbeat.Request, ShareGroupHeartbeat.Response> {
  private final ShareGroupRequestRouter groups;

  public ShareGroupHeartbeatHandler(CoordinatorRouter<GroupCoordinatorShard> shards) {
    this.groups = new ShareGroupRequestRouter(shards);
  }

  @Override
  public void handle(
      RequestContext context,
      ShareGroupHeartbeat.Request request,
      KafkaRequestResponder<ShareGroupHeartbeat.Response> responder) {
    ShareHeartbeatResult rejection = authorizeAndValidate(context, request);
    if (rejection != null) {
      responder.send(encode(rejection));
      return;
    }
    ShareHeartbeatRequest heartbeat =
        new ShareHeartbeatRequest(
            request.memberId(),
            request.memberEpoch(),
            request.rackId(),
            context.clientId(),
            context.connection().clientHost(),
            request.subscribedTopicNames());
    context.releaseFrame();
    groups.submit(
        request.groupId(),
        request.memberEpoch() == 0,
        (group, nowMs, out) ->
            group.heartbeat(heartbeat, result -> responder.send(encode(result)), nowMs, out),
        error ->
            responder.send(
                encode(
                    ShareHeartbeatResult.forError(
                        error,
                        error == ErrorCode.GROUP_ID_NOT_FOUND
                            ? (request.memberEpoch() < 0 ? "Group " : "Share group ")
                                + request.groupId()
                                + " not found."
                            : null))));
  }

  private static @Nullable ShareHeartbeatResult authorizeAndValidate(
      RequestContext context, ShareGroupHeartbeat.Request request) {
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      return ShareHeartbeatResult.forError(ErrorCode.GROUP_AUTHORIZATION_FAILED, null);
    }
    List<String> topics = request.subscribedTopicNames();
    if (topics != null) {
      for (String topic : topics) {
        if (!context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic)) {
          return ShareHeartbeatResult.forError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null);
        }
      }
    }
    String problem = validate(request);
    return problem == null
        ? null
        : ShareHeartbeatResult.forError(ErrorCode.INVALID_REQUEST, problem);
  }

  /**
   * Returns the error message for a request that is invalid regardless of the group's state, or
   * null.
   */
  public static @Nullable String validate(ShareGroupHeartbeat.Request request) {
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
        : GroupMemberMetadataSizeLimit.checkLimit(
            "Subscription", GroupMemberMetadataSizeLimit.ofNames(topics));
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
