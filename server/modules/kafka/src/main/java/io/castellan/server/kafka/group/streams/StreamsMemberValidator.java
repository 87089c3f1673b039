package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Validates the member id, instance id and member epoch of a streams group heartbeat. Has no side
 * effects.
 */
final class StreamsMemberValidator {
  /** The member epoch of a join request. */
  static final int JOIN_EPOCH = 0;

  /** The member epoch of a leave request. */
  static final int LEAVE_EPOCH = -1;

  /** The member epoch of a static member that leaves temporarily and keeps its tasks. */
  static final int LEAVE_STATIC_MEMBER_EPOCH = -2;

  /**
   * The member that a heartbeat comes from.
   *
   * @param replacedMemberId the old member id of a static member that rejoins with a new id;
   *     otherwise null
   */
  record ValidatedMember(String memberId, @Nullable String replacedMemberId) {}

  private final String groupId;
  private final StreamsGroupPersistentState tables;

  StreamsMemberValidator(String groupId, StreamsGroupPersistentState tables) {
    this.groupId = groupId;
    this.tables = tables;
  }

  /**
   * Validates a join or regular heartbeat and identifies its member.
   *
   * @param owned the tasks that the member reports owning; null if not reported
   * @param maxSize the maximum group size
   */
  ValidatedMember validate(
      String memberId,
      @Nullable String instanceId,
      int epoch,
      @Nullable Map<TaskId, StreamsTaskRole> owned,
      int maxSize)
      throws StreamsGroupException {
    String currentMemberId = instanceId == null ? memberId : tables.staticMemberId(instanceId);
    if (epoch == JOIN_EPOCH) {
      return validateJoin(memberId, instanceId, currentMemberId, maxSize);
    }
    validateIdentity(memberId, instanceId, currentMemberId);
    validateEpoch(memberId, epoch, owned);
    return new ValidatedMember(memberId, null);
  }

  /**
   * Validates a join request. An existing member may join again after it was fenced or its join
   * response was lost. Such a member has stopped running its tasks, but the coordinator keeps its
   * assignment (KAFKA-19233).
   */
  private ValidatedMember validateJoin(
      String memberId, @Nullable String instanceId, @Nullable String currentMemberId, int maxSize)
      throws StreamsGroupException {
    if (currentMemberId != null && !currentMemberId.equals(memberId)) {
      if (tables.currentAssignmentOf(currentMemberId).epoch() != LEAVE_STATIC_MEMBER_EPOCH) {
        throw new StreamsGroupException(
            ErrorCode.UNRELEASED_INSTANCE_ID,
            String.format(
                "Static member %s with instance id %s cannot join the group because the instance id"
                    + " is owned by %s member.",
                memberId, instanceId, currentMemberId));
      }
      return new ValidatedMember(memberId, currentMemberId);
    }
    if (tables.members.get(memberId) == null && tables.members.rows().size() >= maxSize) {
      throw new StreamsGroupException(
          ErrorCode.GROUP_MAX_SIZE_REACHED,
          "The streams group has reached its maximum capacity of " + maxSize + " members.");
    }
    return new ValidatedMember(memberId, null);
  }

  /** Validates the identity of a member that leaves. */
  void validateLeave(String memberId, @Nullable String instanceId) throws StreamsGroupException {
    validateIdentity(
        memberId, instanceId, instanceId == null ? memberId : tables.staticMemberId(instanceId));
  }

  private void validateIdentity(
      String memberId, @Nullable String instanceId, @Nullable String currentMemberId)
      throws StreamsGroupException {
    if (currentMemberId == null) {
      throw new StreamsGroupException(
          ErrorCode.UNKNOWN_MEMBER_ID, "Instance id " + instanceId + " is unknown.");
    }
    if (!currentMemberId.equals(memberId)) {
      throw new StreamsGroupException(
          ErrorCode.FENCED_INSTANCE_ID,
          String.format(
              "Static member %s with instance id %s was fenced by member %s.",
              memberId, instanceId, currentMemberId));
    }
    if (tables.members.get(memberId) == null) {
      throw new StreamsGroupException(
          ErrorCode.UNKNOWN_MEMBER_ID,
          String.format("Member %s is not a member of group %s.", memberId, groupId));
    }
  }

  /**
   * Accepts the current member epoch, or the previous one from a member that missed the last
   * response.
   */
  private void validateEpoch(
      String memberId, int epoch, @Nullable Map<TaskId, StreamsTaskRole> owned)
      throws StreamsGroupException {
    StreamsMemberAssignment current = tables.currentAssignmentOf(memberId);
    if (epoch > current.epoch()) {
      throw fenced("greater", epoch, current.epoch());
    }
    boolean ownsOnlyAssignedTasks =
        owned != null
            && owned.entrySet().stream()
                .allMatch(
                    task -> {
                      StreamsTaskRoleAndEpoch assigned = current.assigned().get(task.getKey());
                      return assigned != null && assigned.role() == task.getValue();
                    });
    if (epoch < current.epoch() && (epoch != current.previousEpoch() || !ownsOnlyAssignedTasks)) {
      throw fenced("smaller", epoch, current.epoch());
    }
  }

  private static StreamsGroupException fenced(String comparison, int received, int known) {
    return StreamsGroupException.fenced(
        String.format(
            "The streams group member has a %s member epoch (%d) than the one known by the group"
                + " coordinator (%d). The member must abandon all its partitions and rejoin.",
            comparison, received, known));
  }
}
