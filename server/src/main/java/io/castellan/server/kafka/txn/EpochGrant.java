package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * The producer id and epoch returned by InitProducerId or EndTxn.
 *
 * @param producerId -1 on error
 * @param epoch -1 on error
 * @param wantsId true if nothing was changed and the caller must retry with a spare producer id
 */
public record EpochGrant(ErrorCode error, long producerId, short epoch, boolean wantsId) {
  static final EpochGrant WANTS_ID =
      new EpochGrant(
          ErrorCode.NONE, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, true);

  static EpochGrant of(Transaction transaction) {
    return new EpochGrant(ErrorCode.NONE, transaction.holderId(), transaction.holderEpoch(), false);
  }

  /** Returns an error result. */
  public static EpochGrant refused(ErrorCode error) {
    return new EpochGrant(error, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, false);
  }
}
