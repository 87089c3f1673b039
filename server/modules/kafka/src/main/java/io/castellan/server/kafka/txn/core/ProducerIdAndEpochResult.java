package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * The producer id and epoch returned by InitProducerId or EndTxn.
 *
 * @param producerId -1 on error
 * @param epoch -1 on error
 * @param needsProducerId true if nothing was changed, and the caller must allocate a new producer
 *     id and repeat the request with it
 */
public record ProducerIdAndEpochResult(
    ErrorCode error, long producerId, short epoch, boolean needsProducerId) {
  static final ProducerIdAndEpochResult NEEDS_PRODUCER_ID =
      new ProducerIdAndEpochResult(
          ErrorCode.NONE, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, true);

  static ProducerIdAndEpochResult of(TransactionMetadata transaction) {
    return new ProducerIdAndEpochResult(
        ErrorCode.NONE, transaction.clientProducerId(), transaction.clientProducerEpoch(), false);
  }

  /**
   * Returns the result of a failed InitProducerId or EndTxn request, which has no producer id or
   * epoch.
   */
  public static ProducerIdAndEpochResult forError(ErrorCode error) {
    return new ProducerIdAndEpochResult(
        error, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, false);
  }
}
