package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Validates the assignor, member identity and member epoch of a consumer group heartbeat. */
record ConsumerGroupMemberValidator(
    ConsumerGroupPersistentState tables, ConsumerGroupBrokerConfig options) {

  /** Returns the error response, or null if the heartbeat is valid. */
  @Nullable ConsumerHeartbeatResult validate(ConsumerHeartbeatRequest request) {
    if (options.assignor(request.assignor()) == null) {
      return ConsumerHeartbeatResult.forError(
          ErrorCode.UNSUPPORTED_ASSIGNOR,
          "ServerAssignor "
              + request.assignor()
              + " is not supported. Supported assignors: "
              + String.join(
                  ", ", options.assignors().stream().map(assignor -> assignor.name()).toList())
              + ".");
    }
    ConsumerHeartbeatResult identityError =
        request.instanceId() == null
            ? validateDynamicMember(request)
            : validateStaticMember(request, request.instanceId());
    return identityError != null || request.epoch() == 0
        ? identityError
        : validateMemberEpoch(
            tables.current(request.memberId()),
            request.memberId(),
            request.epoch(),
            request.owned());
  }

  private @Nullable ConsumerHeartbeatResult validateDynamicMember(
      ConsumerHeartbeatRequest request) {
    if (tables.members.get(request.memberId()) != null) {
      return null;
    }
    return request.epoch() == 0 ? validateGroupSize() : unknownMember(request.memberId());
  }

  private @Nullable ConsumerHeartbeatResult validateStaticMember(
      ConsumerHeartbeatRequest request, String instanceId) {
    String currentMemberId = tables.index.staticMemberId(instanceId);
    if (request.epoch() != 0) {
      if (currentMemberId == null) {
        return unknownMember(request.memberId());
      }
      return currentMemberId.equals(request.memberId())
          ? null
          : fencedInstance(request.memberId(), instanceId);
    }
    if (currentMemberId == null) {
      return validateGroupSize();
    }
    ConsumerGroupMember currentMember = tables.members.get(currentMemberId);
    boolean released =
        currentMemberId.equals(request.memberId())
            || tables.current(currentMemberId).epoch()
                == ConsumerMemberAssignment.LEAVE_STATIC_MEMBER_EPOCH
            || (currentMember != null && currentMember.classic() != null);
    return released
        ? null
        : ConsumerHeartbeatResult.forError(
            ErrorCode.UNRELEASED_INSTANCE_ID,
            "Static member "
                + request.memberId()
                + " with instance id "
                + instanceId
                + " cannot join the group because the instance id is owned by "
                + currentMemberId
                + " member.");
  }

  /**
   * Returns whether classic members may join. With migration disabled, the protocols cannot be
   * mixed, as in Apache Kafka 4.4.
   */
  boolean acceptsClassicMembers() {
    return options.migration() != ConsumerGroupBrokerConfig.MigrationPolicy.DISABLED
        || tables.members.isEmpty();
  }

  /** Returns the error response if the group is full, or null. */
  @Nullable ConsumerHeartbeatResult validateGroupSize() {
    return tables.members.rows().size() < options.maxMembers()
        ? null
        : ConsumerHeartbeatResult.forError(
            ErrorCode.GROUP_MAX_SIZE_REACHED,
            "The consumer group has reached its maximum capacity of "
                + options.maxMembers()
                + " members.");
  }

  static ConsumerHeartbeatResult unknownMember(String memberId) {
    return ConsumerHeartbeatResult.forError(
        ErrorCode.UNKNOWN_MEMBER_ID, "Member " + memberId + " is not a member of the group.");
  }

  static ConsumerHeartbeatResult fencedInstance(String memberId, String instanceId) {
    return ConsumerHeartbeatResult.forError(
        ErrorCode.FENCED_INSTANCE_ID,
        "Static member "
            + memberId
            + " with instance id "
            + instanceId
            + " was fenced by another member.");
  }

  /**
   * Validates the member epoch. The previous epoch is also accepted, in case a response was lost,
   * if the member owns only partitions that are still assigned to it.
   */
  private static @Nullable ConsumerHeartbeatResult validateMemberEpoch(
      ConsumerMemberAssignment current,
      String memberId,
      int epoch,
      @Nullable Set<TopicIdPartition> owned) {
    boolean mustRejoin =
        current.state() == ConsumerMemberReconciliationState.UNKNOWN
            && (owned == null || !owned.isEmpty());
    boolean missedResponse =
        epoch == current.previousEpoch()
            && epoch < current.epoch()
            && owned != null
            && current.assigned().keySet().containsAll(owned);
    if (!mustRejoin && (epoch == current.epoch() || missedResponse)) {
      return null;
    }
    return ConsumerHeartbeatResult.forError(
        ErrorCode.FENCED_MEMBER_EPOCH,
        "The consumer group member "
            + memberId
            + " has epoch "
            + epoch
            + " (expected: "
            + current.epoch()
            + "). The member must abandon all its partitions and rejoin.");
  }
}
