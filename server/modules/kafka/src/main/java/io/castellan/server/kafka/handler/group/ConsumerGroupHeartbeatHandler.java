package io.castellan.server.kafka.handler.group;

import static io.castellan.server.kafka.handler.group.HeartbeatChecks.expect;
import static io.castellan.server.kafka.handler.group.HeartbeatChecks.expectNotBlank;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat.Response.Assignment;
import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat.Response.TopicPartitions;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.ConsumerHeartbeatRequest;
import io.castellan.server.kafka.handler.GroupMemberMetadataSizeLimit;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.ResourceType;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Handles ConsumerGroupHeartbeat: a member of a consumer group (KIP-848) joins, stays alive or
 * leaves, and receives its assignment.
 *
 * <p>Versions 0 and 1. In version 0 the coordinator may generate the member ID. From version 1 the
 * member provides it, and may subscribe with a regular expression.
 */
public final class ConsumerGroupHeartbeatHandler
    implements KafkaApiHandler<ConsumerGroupHeartbeat.Request, ConsumerGroupHeartbeat.Response> {
  /** The first version in which members generate their own member IDs. */
  private static final int CLIENT_MEMBER_IDS_SINCE = 1;

  private final GroupRouter<ConsumerGroup> groups;
  private final Supplier<String> memberIds;

  /**
   * Creates the ConsumerGroupHeartbeat handler.
   *
   * @param memberIds generates a member ID when the request contains none
   */
  public ConsumerGroupHeartbeatHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups, Supplier<String> memberIds) {
    this.groups = new GroupRouter<>(groups, GroupKind.CONSUMER, ConsumerGroup.class);
    this.memberIds = memberIds;
  }

  @Override
  public void handle(
      RequestContext context,
      ConsumerGroupHeartbeat.Request request,
      KafkaRequestResponder<ConsumerGroupHeartbeat.Response> responder) {
    Consumer<HeartbeatResult> respond = result -> responder.send(encode(result));
    String groupId = request.groupId();
    try {
      HeartbeatChecks.authorizeGroup(context, groupId);
      HeartbeatChecks.authorizeTopics(context, request.subscribedTopicNames());
      validate(request, context.version());
    } catch (GroupException e) {
      respond.accept(HeartbeatResult.forError(e));
      return;
    }
    ConsumerHeartbeatRequest heartbeat = decode(context, request);
    context.releaseFrame();
    groups.submitHeartbeat(
        groupId,
        request.memberEpoch(),
        (group, nowMs, out) -> group.heartbeat(heartbeat, respond, nowMs, out),
        error -> respond.accept(HeartbeatResult.forError(error)));
  }

  /** Validates the fields that do not depend on the group's state. */
  static void validate(ConsumerGroupHeartbeat.Request request, int version) throws GroupException {
    boolean isJoin = request.memberEpoch() == MemberAssignment.JOIN_EPOCH;

    if (version >= CLIENT_MEMBER_IDS_SINCE || !isJoin) {
      expectNotBlank("MemberId", request.memberId());
    }
    expectNotBlank("GroupId", request.groupId());
    expectNotBlank("InstanceId", request.instanceId());
    expectNotBlank("RackId", request.rackId());
    expect(request.memberEpoch() >= MemberAssignment.STATIC_LEAVE_EPOCH, "MemberEpoch is invalid.");
    HeartbeatChecks.expectInstanceId(request.memberEpoch(), request.instanceId());
    String regex = request.subscribedTopicRegex();
    String sizeError =
        GroupMemberMetadataSizeLimit.checkLimit(
            "Subscription",
            GroupMemberMetadataSizeLimit.ofNames(request.subscribedTopicNames())
                + (regex == null ? 0 : regex.length()));
    if (sizeError != null) {
      throw new GroupException(
          ErrorCode.INVALID_REQUEST,
          sizeError + " Consider subscribing with a regular expression.");
    }
    if (isJoin) {
      expect(
          request.rebalanceTimeoutMs() != -1,
          "RebalanceTimeoutMs must be provided in first request.");
      expect(
          List.of().equals(request.topicPartitions()),
          "TopicPartitions must be empty when (re-)joining.");
      expect(
          request.subscribedTopicNames() != null || regex != null,
          "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
    }
  }

  private ConsumerHeartbeatRequest decode(
      RequestContext context, ConsumerGroupHeartbeat.Request request) {
    List<ConsumerGroupHeartbeat.Request.TopicPartitions> owned = request.topicPartitions();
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
        owned == null
            ? null
            : TopicIdPartition.setOf(owned, topic -> topic.topicId(), topic -> topic.partitions()),
        topic -> context.canDescribe(ResourceType.TOPIC, topic));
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
        assignment == null
            ? null
            : new Assignment(TopicIdPartition.byTopic(assignment, TopicPartitions::new)));
  }
}
