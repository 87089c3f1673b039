package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.record.RecordBatch;

/**
 * The transaction V2 (KIP-890) state of a transactional id. Every commit or abort bumps the
 * producer epoch, and an exhausted epoch rotates the producer id.
 *
 * @param raising whether the last change used transaction V2
 * @param previousId the producer id that the last rotation replaced; -1 for none
 * @param nextId the producer id that takes over when the transaction completes; -1 if it stays the
 *     same
 */
record Succession(boolean raising, long previousId, long nextId) {
  /** Transaction V1, in which ending a transaction keeps the epoch. */
  static final Succession NONE =
      new Succession(false, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_ID);

  /** Transaction V2 without a producer id rotation. */
  static final Succession RAISING =
      new Succession(true, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_ID);

  static Succession of(boolean raising) {
    return raising ? RAISING : NONE;
  }

  /** Returns the transaction V2 state that rotates to a new producer id. */
  static Succession by(long nextId) {
    return new Succession(true, RecordBatch.NO_PRODUCER_ID, nextId);
  }

  boolean hasPreviousId() {
    return previousId != RecordBatch.NO_PRODUCER_ID;
  }

  boolean hasNextId() {
    return nextId != RecordBatch.NO_PRODUCER_ID;
  }
}
