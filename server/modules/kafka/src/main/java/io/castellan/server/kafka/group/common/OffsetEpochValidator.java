package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Validates the member id and member epoch of offset commits and fetches in consumer and streams
 * groups. In both methods, {@code classic} says whether the member uses the classic protocol.
 */
public final class OffsetEpochValidator {
  private OffsetEpochValidator() {}

  /**
   * Validates an offset commit; see {@link Group#validateOffsetCommit}.
   *
   * @param readersOf returns the assignment elements that commit offsets for a partition
   */
  public static <E> CommitPartitionValidator validateCommit(
      ModernGroup<?, E> group,
      OffsetCommitterIdentity committer,
      boolean classic,
      Function<TopicPartition, List<E>> readersOf) {
    int epoch = committer.generation();
    if (epoch < 0 && group.isEmpty()) {
      return CommitPartitionValidator.all(ErrorCode.NONE);
    }
    if (!group.hasMember(committer.memberId())) {
      return CommitPartitionValidator.all(ErrorCode.UNKNOWN_MEMBER_ID);
    }
    if (!classic && !committer.inTransaction() && !committer.supportsEpochErrors()) {
      return CommitPartitionValidator.all(ErrorCode.UNSUPPORTED_VERSION);
    }
    MemberAssignment<E> current = group.current(committer.memberId());
    if (epoch == current.epoch()) {
      return CommitPartitionValidator.all(ErrorCode.NONE);
    }
    // Return ILLEGAL_GENERATION to clients that do not know STALE_MEMBER_EPOCH. An older producer
    // would treat the unknown error as fatal instead of aborting its transaction.
    ErrorCode stale =
        classic || !committer.supportsEpochErrors()
            ? ErrorCode.ILLEGAL_GENERATION
            : ErrorCode.STALE_MEMBER_EPOCH;
    // The member epoch may have been bumped while the commit was in flight. Accept a partition if
    // the member owned it at the commit's epoch and still owns it (KIP-1251).
    return partition ->
        epoch < current.epoch()
                && readersOf.apply(partition).stream()
                    .anyMatch(reader -> current.holdsSince(reader, epoch))
            ? ErrorCode.NONE
            : stale;
  }

  /** Validates an offset fetch; see {@link Group#validateOffsetFetch}. */
  public static ErrorCode validateFetch(
      ModernGroup<?, ?> group, @Nullable String memberId, int memberEpoch, boolean classic) {
    if (memberId == null) {
      return memberEpoch < 0 ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (!group.hasMember(memberId)) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (memberEpoch == group.current(memberId).epoch()) {
      return ErrorCode.NONE;
    }
    return classic ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
  }
}
