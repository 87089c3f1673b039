package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * The state that transaction V2 (KIP-890) adds to a transactional id. Every commit or abort bumps
 * the producer epoch, and when the epoch is exhausted the producer gets a new producer id.
 *
 * @param bumpsEpoch whether the last state change used transaction V2
 * @param previousProducerId the producer id that the last state change replaced; -1 for none
 * @param nextProducerId the producer id that takes over when the transaction completes; -1 if it
 *     stays the same
 */
record TransactionV2ProducerIdState(
    boolean bumpsEpoch, long previousProducerId, long nextProducerId) {
  /**
   * The state of a producer that uses transaction V1, in which ending a transaction does not bump
   * the epoch.
   */
  static final TransactionV2ProducerIdState NONE =
      new TransactionV2ProducerIdState(
          false, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_ID);

  /**
   * The state of a producer that uses transaction V2 and whose producer id is not being replaced.
   */
  static final TransactionV2ProducerIdState BUMP =
      new TransactionV2ProducerIdState(
          true, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_ID);

  static TransactionV2ProducerIdState of(boolean bumpsEpoch) {
    return bumpsEpoch ? BUMP : NONE;
  }

  /**
   * Returns an instance that records a pending producer id change: the producer switches to {@code
   * nextProducerId} when its current transaction completes (transaction V2).
   */
  static TransactionV2ProducerIdState withNextProducerId(long nextProducerId) {
    return new TransactionV2ProducerIdState(true, RecordBatch.NO_PRODUCER_ID, nextProducerId);
  }

  boolean hasPreviousProducerId() {
    return previousProducerId != RecordBatch.NO_PRODUCER_ID;
  }

  boolean hasNextProducerId() {
    return nextProducerId != RecordBatch.NO_PRODUCER_ID;
  }
}
