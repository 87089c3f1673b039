package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.OffsetCommitPartitionValidator;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Validates the member id and member epoch of offset commits and fetches in a consumer group. */
record ConsumerOffsetEpochValidator(
    ConsumerGroupPersistentState tables, Supplier<ClusterImage> cluster) {

  /** Validates an offset commit; see {@link Group#validateOffsetCommit}. */
  OffsetCommitPartitionValidator validateOffsetCommit(OffsetCommitterIdentity committer) {
    if (committer.generation() < 0 && tables.members.isEmpty()) {
      return OffsetCommitPartitionValidator.all(ErrorCode.NONE);
    }
    ConsumerGroupMember member = tables.members.get(committer.memberId());
    if (member == null) {
      return OffsetCommitPartitionValidator.all(ErrorCode.UNKNOWN_MEMBER_ID);
    }
    boolean classic = member.classic() != null;
    if (!classic && !committer.inTransaction() && !committer.supportsEpochErrors()) {
      return OffsetCommitPartitionValidator.all(ErrorCode.UNSUPPORTED_VERSION);
    }
    ConsumerMemberAssignment current = tables.current(committer.memberId());
    if (committer.generation() == current.epoch()) {
      return OffsetCommitPartitionValidator.all(ErrorCode.NONE);
    }
    // Return ILLEGAL_GENERATION to clients that do not know STALE_MEMBER_EPOCH. An older producer
    // would treat the unknown error as fatal instead of aborting its transaction.
    ErrorCode stale =
        classic || !committer.supportsEpochErrors()
            ? ErrorCode.ILLEGAL_GENERATION
            : ErrorCode.STALE_MEMBER_EPOCH;
    // The member epoch may have been bumped while the commit was in flight. Accept a partition if
    // the member owned it at the commit's epoch and still owns it.
    return partition ->
        committer.generation() < current.epoch()
                && wasAssignedAt(current, partition, committer.generation())
            ? ErrorCode.NONE
            : stale;
  }

  private boolean wasAssignedAt(
      ConsumerMemberAssignment current, TopicPartition partition, int epoch) {
    TopicImage topic = cluster.get().topic(partition.topic());
    int assignmentEpoch =
        topic == null
            ? -1
            : current.assignmentEpochOf(new TopicIdPartition(topic.id(), partition.partition()));
    return assignmentEpoch >= 0 && assignmentEpoch <= epoch;
  }

  /** Validates an offset fetch; see {@link Group#validateOffsetFetch}. */
  ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    if (memberId == null && memberEpoch < 0) {
      return ErrorCode.NONE;
    }
    ConsumerGroupMember member = memberId == null ? null : tables.members.get(memberId);
    if (memberId == null || member == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (memberEpoch == tables.current(memberId).epoch()) {
      return ErrorCode.NONE;
    }
    return member.classic() != null ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
  }
}
