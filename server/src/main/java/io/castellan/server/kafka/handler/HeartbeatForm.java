package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.message.ConsumerGroupHeartbeat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the fields of a ConsumerGroupHeartbeat request that do not depend on the group's state.
 */
final class HeartbeatForm {
  /** From this version on, members generate their own IDs. */
  private static final int IDS_SINCE = 1;

  private static final int JOINS = 0;
  private static final int LEAVES_FOR_A_WHILE = -2;

  private HeartbeatForm() {}

  /** Returns the error message for an invalid request, or null if it is valid. */
  static @Nullable String complain(ConsumerGroupHeartbeat.Request request, int version) {
    if (request.groupId().isBlank()) {
      return "GroupId can't be empty.";
    }
    if (isBlank(request.instanceId())) {
      return "InstanceId can't be empty.";
    }
    if (isBlank(request.rackId())) {
      return "RackId can't be empty.";
    }
    if (request.memberId().isBlank() && (version >= IDS_SINCE || request.memberEpoch() != JOINS)) {
      return "MemberId can't be empty.";
    }
    if (request.memberEpoch() < LEAVES_FOR_A_WHILE) {
      return "MemberEpoch is invalid.";
    }
    if (request.memberEpoch() == LEAVES_FOR_A_WHILE && request.instanceId() == null) {
      return "InstanceId can't be null.";
    }
    String regex = request.subscribedTopicRegex();
    String tooMuch =
        MemberText.complain(
            "Subscription",
            MemberText.ofNames(request.subscribedTopicNames())
                + (regex == null ? 0 : regex.length()));
    if (tooMuch != null) {
      return tooMuch + " Consider subscribing with a regular expression.";
    }
    return request.memberEpoch() == JOINS ? complainOfJoin(request) : null;
  }

  private static @Nullable String complainOfJoin(ConsumerGroupHeartbeat.Request request) {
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
