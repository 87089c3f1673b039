package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.OffsetCommitPartitionValidator;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;

/**
 * Fences offset commits for tasks that have moved to another member. A member with a stale epoch
 * may still commit for tasks that it has owned since that epoch (KIP-1251).
 */
final class StreamsOffsetCommitValidator {
  private final StreamsGroupAssignmentManager group;

  StreamsOffsetCommitValidator(StreamsGroupAssignmentManager group) {
    this.group = group;
  }

  OffsetCommitPartitionValidator validate(OffsetCommitterIdentity committer) {
    if (committer.generation() < 0
        && (group.tables.members.isEmpty()
            || (committer.inTransaction() && committer.memberId().isEmpty()))) {
      return OffsetCommitPartitionValidator.all(ErrorCode.NONE);
    }
    if (group.tables.members.get(committer.memberId()) == null) {
      return OffsetCommitPartitionValidator.all(ErrorCode.UNKNOWN_MEMBER_ID);
    }
    if (!committer.inTransaction() && !committer.supportsEpochErrors()) {
      return OffsetCommitPartitionValidator.all(ErrorCode.UNSUPPORTED_VERSION);
    }
    StreamsMemberAssignment assignment = group.tables.currentAssignmentOf(committer.memberId());
    if (committer.generation() == assignment.epoch()) {
      return OffsetCommitPartitionValidator.all(ErrorCode.NONE);
    }
    // Use ILLEGAL_GENERATION for a producer that does not know STALE_MEMBER_EPOCH. It would treat
    // the unknown error as fatal instead of aborting its transaction.
    ErrorCode stale =
        committer.supportsEpochErrors()
            ? ErrorCode.STALE_MEMBER_EPOCH
            : ErrorCode.ILLEGAL_GENERATION;
    return partition ->
        committer.generation() < assignment.epoch()
                && wasAssignedAt(partition, committer.generation(), assignment)
            ? ErrorCode.NONE
            : stale;
  }

  /**
   * Returns whether the member holds the active task that reads this partition, and has held it
   * since the given member epoch or earlier.
   */
  private boolean wasAssignedAt(
      TopicPartition partition, int epoch, StreamsMemberAssignment assignment) {
    Topology topology = group.tables.topology();
    if (topology != null) {
      try {
        for (ConfiguredTopology.ConfiguredSubtopology subtopology :
            group.topologyCache.get(topology).subtopologies()) {
          if (subtopology.inputTopics().contains(partition.topic())) {
            TaskId task = new TaskId(subtopology.id(), partition.partition());
            StreamsTaskRoleAndEpoch assigned = assignment.assigned().get(task);
            if (assigned == null || assigned.role() != StreamsTaskRole.ACTIVE) {
              assigned = assignment.pendingRevocation().get(task);
            }
            if (assigned != null
                && assigned.role() == StreamsTaskRole.ACTIVE
                && assigned.epoch() <= epoch) {
              return true;
            }
          }
        }
      } catch (StreamsGroupException topicsHaveChanged) {
        return false;
      }
    }
    return false;
  }
}
