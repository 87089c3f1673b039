package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * An EndTxn request of any API version.
 *
 * @param committed true to commit, false to abort
 * @param bumpsEpoch whether ending the transaction bumps the producer epoch (KIP-890)
 * @param spareProducerId a newly allocated producer id that replaces the current one if the
 *     producer epoch has reached its maximum; -1 if none was allocated
 */
public record EndTxnParams(
    TxnProducer producer, boolean committed, boolean bumpsEpoch, long spareProducerId) {

  /**
   * Creates the parameters of an EndTxn request without allocating a new producer id. A new id is
   * needed only in the rare case that the producer epoch has reached its maximum.
   */
  public EndTxnParams(TxnProducer producer, boolean committed, boolean bumpsEpoch) {
    this(producer, committed, bumpsEpoch, RecordBatch.NO_PRODUCER_ID);
  }

  /**
   * Returns a copy of this EndTxn request that carries a newly allocated producer id. The producer
   * switches to that id if its epoch has reached the maximum.
   */
  public EndTxnParams withSpareProducerId(long id) {
    return new EndTxnParams(producer, committed, bumpsEpoch, id);
  }
}
