package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * An EndTxn request, independent of its version.
 *
 * @param committed true to commit, false to abort
 * @param raising whether ending the transaction bumps the producer epoch (KIP-890)
 * @param spareId an unused producer id, needed if the epoch is exhausted; -1 for none
 */
public record EndRequest(TxnProducer producer, boolean committed, boolean raising, long spareId) {

  /** Creates a request without a spare producer id, which is rarely needed. */
  public EndRequest(TxnProducer producer, boolean committed, boolean raising) {
    this(producer, committed, raising, RecordBatch.NO_PRODUCER_ID);
  }

  /** Returns a copy with a spare producer id. */
  public EndRequest withSpare(long id) {
    return new EndRequest(producer, committed, raising, id);
  }
}
