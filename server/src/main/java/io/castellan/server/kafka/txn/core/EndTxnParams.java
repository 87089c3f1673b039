package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * An EndTxn request, independent of its version.
 *
 * @param committed true to commit, false to abort
 * @param bumpsEpoch whether ending the transaction bumps the producer epoch (KIP-890)
 * @param spareProducerId an unused producer id, needed if the epoch is exhausted; -1 for none
 */
public record EndTxnParams(
    TransactionalProducerIdentity producer,
    boolean committed,
    boolean bumpsEpoch,
    long spareProducerId) {

  /**
   * Creates an EndTxn request without a replacement producer id. One is needed only in the rare
   * case that the producer epoch is exhausted.
   */
  public EndTxnParams(
      TransactionalProducerIdentity producer, boolean committed, boolean bumpsEpoch) {
    this(producer, committed, bumpsEpoch, RecordBatch.NO_PRODUCER_ID);
  }

  /**
   * Returns a copy with a newly allocated producer id, which the producer switches to if its epoch
   * is exhausted.
   */
  public EndTxnParams withSpareProducerId(long id) {
    return new EndTxnParams(producer, committed, bumpsEpoch, id);
  }
}
