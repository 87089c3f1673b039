package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.List;

/** The result of a request to change the ISR. */
public sealed interface AlterPartitionResult {
  /**
   * The ISR change was committed, by this request or an earlier attempt, and this is the resulting
   * partition state.
   *
   * @param leader the leader's broker id
   * @param isr the broker ids of the ISR
   * @param recovering whether the leader was elected uncleanly and has not recovered yet
   * @param partitionEpoch the version of the partition state
   */
  record Committed(
      int leader, int leaderEpoch, List<Integer> isr, boolean recovering, int partitionEpoch)
      implements AlterPartitionResult {
    /** Copies the ISR list. */
    public Committed {
      isr = List.copyOf(isr);
    }
  }

  /**
   * The controller rejected the request and changed nothing.
   *
   * @param error {@code INELIGIBLE_REPLICA} or {@code OPERATION_NOT_ATTEMPTED} if a replica may not
   *     join now; {@code INVALID_UPDATE_VERSION}, {@code FENCED_LEADER_EPOCH} or another epoch
   *     error if the partition state has changed, in which case the controller sends the new state
   */
  record Rejected(ErrorCode error) implements AlterPartitionResult {}

  /**
   * The outcome is unknown, because there was no controller or the connection failed. The change
   * may have been committed, or may still be.
   */
  record Unknown() implements AlterPartitionResult {}
}
