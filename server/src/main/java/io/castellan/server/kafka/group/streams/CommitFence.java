package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.base.CommitCheck;
import io.castellan.server.kafka.group.base.Committer;

/**
 * Fences offset commits for tasks that have moved to another member. A member with a stale epoch
 * may still commit for tasks that it has owned since that epoch (KIP-1251).
 */
final class CommitFence {
  private final GroupCore group;

  CommitFence(GroupCore group) {
    this.group = group;
  }

  CommitCheck check(Committer by) {
    if (by.generation() < 0
        && (group.rows.members.isEmpty() || (by.inTransaction() && by.memberId().isEmpty()))) {
      return CommitCheck.all(ErrorCode.NONE);
    }
    if (group.rows.members.get(by.memberId()) == null) {
      return CommitCheck.all(ErrorCode.UNKNOWN_MEMBER_ID);
    }
    if (!by.inTransaction() && !by.knowsEpochs()) {
      return CommitCheck.all(ErrorCode.UNSUPPORTED_VERSION);
    }
    Progress member = group.rows.progressOf(by.memberId());
    if (by.generation() == member.epoch()) {
      return CommitCheck.all(ErrorCode.NONE);
    }
    // An older producer treats STALE_MEMBER_EPOCH as fatal instead of aborting its transaction.
    ErrorCode stale =
        by.knowsEpochs() ? ErrorCode.STALE_MEMBER_EPOCH : ErrorCode.ILLEGAL_GENERATION;
    return partition ->
        by.generation() < member.epoch() && isSince(partition, by.generation(), member)
            ? ErrorCode.NONE
            : stale;
  }

  /**
   * Returns whether the partition's active task was assigned to the member at or before the epoch
   * and is still held by it.
   */
  private boolean isSince(TopicPartition partition, int epoch, Progress member) {
    Topology topology = group.rows.topology();
    if (topology != null) {
      try {
        for (TopologyPlan.Part part : group.planning.of(topology).parts()) {
          if (part.inputs().contains(partition.topic())) {
            TaskId task = new TaskId(part.id(), partition.partition());
            Hold hold = member.held().get(task);
            if (hold == null || hold.role() != Role.ACTIVE) {
              hold = member.revoking().get(task);
            }
            if (hold != null && hold.role() == Role.ACTIVE && hold.epoch() <= epoch) {
              return true;
            }
          }
        }
      } catch (Refusal topicsHaveChanged) {
        return false;
      }
    }
    return false;
  }
}
