package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import io.castellan.server.kafka.handler.GroupMemberMetadataSizeLimit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the fields of a ConsumerGroupHeartbeat request that do not depend on the group's state.
 */
final class ConsumerHeartbeatRequestValidator {
  /** The first ConsumerGroupHeartbeat version in which members generate their own member IDs. */
  private static final int CLIENT_MEMBER_IDS_SINCE = 1;

  private static final int JOIN_EPOCH = 0;
  private static final int STATIC_LEAVE_EPOCH = -2;

  private ConsumerHeartbeatRequestValidator() {}

  /** Returns the error message for an invalid request, or null if it is valid. */
  static @Nullable String validate(ConsumerGroupHeartbeat.Request request, int version) {
    if (request.groupId().isBlank()) {
      return "GroupId can't be empty.";
    }
    if (isBlank(request.instanceId())) {
      return "InstanceId can't be empty.";
    }
    if (isBlank(request.rackId())) {
      return "RackId can't be empty.";
    }
    if (request.memberId().isBlank()
        && (version >= CLIENT_MEMBER_IDS_SINCE || request.memberEpoch() != JOIN_EPOCH)) {
      return "MemberId can't be empty.";
    }
    if (request.memberEpoch() < STATIC_LEAVE_EPOCH) {
      return "MemberEpoch is invalid.";
    }
    if (request.memberEpoch() == STATIC_LEAVE_EPOCH && request.instanceId() == null) {
      return "InstanceId can't be null.";
    }
    String regex = request.subscribedTopicRegex();
    String sizeError =
        GroupMemberMetadataSizeLimit.checkLimit(
            "Subscription",
            GroupMemberMetadataSizeLimit.ofNames(request.subscribedTopicNames())
                + (regex == null ? 0 : regex.length()));
    if (sizeError != null) {
      return sizeError + " Consider subscribing with a regular expression.";
    }
    return request.memberEpoch() == JOIN_EPOCH ? validateJoin(request) : null;
  }

  private static @Nullable String validateJoin(ConsumerGroupHeartbeat.Request request) {
    if (request.rebalanceTimeoutMs() == -1) {
      return "RebalanceTimeoutMs must be provided in first request.";
    }
    List<ConsumerGroupHeartbeat.Request.TopicPartitions> owned = request.topicPartitions();
    if (owned == null || !owned.isEmpty()) {
      return "TopicPartitions must be empty when (re-)joining.";
    }
    return request.subscribedTopicNames() == null && request.subscribedTopicRegex() == null
        ? "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining."
        : null;
  }

  private static boolean isBlank(@Nullable String text) {
    return text != null && text.isBlank();
  }
}
