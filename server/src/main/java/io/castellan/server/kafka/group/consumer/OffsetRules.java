package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.base.CommitCheck;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Validates the member id and member epoch of offset commits and fetches in a consumer group. */
record OffsetRules(ConsumerTables tables, Supplier<ClusterImage> cluster) {

  /** Validates an offset commit; see {@link Group#checkCommit}. */
  CommitCheck checkCommit(Committer by) {
    if (by.generation() < 0 && tables.members.isEmpty()) {
      return CommitCheck.all(ErrorCode.NONE);
    }
    MemberMetadata member = tables.members.get(by.memberId());
    if (member == null) {
      return CommitCheck.all(ErrorCode.UNKNOWN_MEMBER_ID);
    }
    boolean classic = member.classic() != null;
    if (!classic && !by.inTransaction() && !by.knowsEpochs()) {
      return CommitCheck.all(ErrorCode.UNSUPPORTED_VERSION);
    }
    CurrentAssignment current = tables.current(by.memberId());
    if (by.generation() == current.epoch()) {
      return CommitCheck.all(ErrorCode.NONE);
    }
    // An older producer treats STALE_MEMBER_EPOCH as fatal instead of aborting its transaction.
    ErrorCode stale =
        classic || !by.knowsEpochs() ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
    // The epoch may have been bumped while the commit was in flight. Accept partitions that the
    // member owned at that epoch and still owns.
    return partition ->
        by.generation() < current.epoch() && isSince(current, partition, by.generation())
            ? ErrorCode.NONE
            : stale;
  }

  private boolean isSince(CurrentAssignment current, TopicPartition partition, int epoch) {
    TopicImage topic = cluster.get().topic(partition.topic());
    int since =
        topic == null
            ? -1
            : current.epochOf(new TopicIdPartition(topic.id(), partition.partition()));
    return since >= 0 && since <= epoch;
  }

  /** Validates an offset fetch; see {@link Group#checkFetch}. */
  ErrorCode checkFetch(@Nullable String memberId, int memberEpoch) {
    if (memberId == null && memberEpoch < 0) {
      return ErrorCode.NONE;
    }
    MemberMetadata member = memberId == null ? null : tables.members.get(memberId);
    if (memberId == null || member == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (memberEpoch == tables.current(memberId).epoch()) {
      return ErrorCode.NONE;
    }
    return member.classic() != null ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
  }
}
