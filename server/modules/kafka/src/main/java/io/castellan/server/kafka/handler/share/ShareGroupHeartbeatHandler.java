package io.castellan.server.kafka.handler.share;

import static io.castellan.server.kafka.handler.group.HeartbeatChecks.expect;
import static io.castellan.server.kafka.handler.group.HeartbeatChecks.expectNotBlank;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat.Response.Assignment;
import io.castellan.kafka.protocol.message.ShareGroupHeartbeat.Response.TopicPartitions;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.group.share.ShareHeartbeatRequest;
import io.castellan.server.kafka.handler.GroupMemberMetadataSizeLimit;
import io.castellan.server.kafka.handler.group.GroupRouter;
import io.castellan.server.kafka.handler.group.HeartbeatChecks;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Handles ShareGroupHeartbeat: a share group member joins, stays alive or leaves, and receives its
 * assignment (KIP-932).
 *
 * <p>Version 1.
 */
public final class ShareGroupHeartbeatHandler
    implements KafkaApiHandler<ShareGroupHeartbeat.Request, ShareGroupHeartbeat.Response> {
  private final GroupRouter<ShareGroup> groups;

  public ShareGroupHeartbeatHandler(CoordinatorRouter<GroupCoordinatorShard> shards) {
    this.groups = GroupRouter.ofShareGroups(shards);
  }

  @Override
  public void handle(
      RequestContext context,
      ShareGroupHeartbeat.Request request,
      KafkaRequestResponder<ShareGroupHeartbeat.Response> responder) {
    Consumer<HeartbeatResult> respond = result -> responder.send(encode(result));
    try {
      HeartbeatChecks.authorizeGroup(context, request.groupId());
      HeartbeatChecks.authorizeTopics(context, request.subscribedTopicNames());
      validate(request);
    } catch (GroupException e) {
      respond.accept(HeartbeatResult.forError(e));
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
    groups.submitHeartbeat(
        request.groupId(),
        request.memberEpoch(),
        (group, nowMs, out) -> group.heartbeat(heartbeat, respond, nowMs, out),
        refusal -> respond.accept(HeartbeatResult.forError(refusal)));
  }

  /** Validates the fields that do not depend on the group's state. */
  public static void validate(ShareGroupHeartbeat.Request request) throws GroupException {
    expectNotBlank("MemberId", request.memberId());
    expectNotBlank("GroupId", request.groupId());
    expectNotBlank("RackId", request.rackId());
    expect(request.memberEpoch() >= -1, "MemberEpoch is invalid.");
    List<String> topics = request.subscribedTopicNames();
    expect(
        request.memberEpoch() != MemberAssignment.JOIN_EPOCH
            || (topics != null && !topics.isEmpty()),
        "SubscribedTopicNames must be set in first request.");
    String sizeError =
        GroupMemberMetadataSizeLimit.checkLimit(
            "Subscription", GroupMemberMetadataSizeLimit.ofNames(topics));
    if (sizeError != null) {
      throw new GroupException(ErrorCode.INVALID_REQUEST, sizeError);
    }
  }

  private static ShareGroupHeartbeat.Response encode(HeartbeatResult result) {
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
            : new Assignment(TopicIdPartition.byTopic(assignment, TopicPartitions::new)));
  }
}
