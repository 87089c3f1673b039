package io.castellan.server.kafka.log.producer;

import org.jspecify.annotations.Nullable;

/**
 * A token that accompanies a transactional batch through verification (KIP-890). If the batch would
 * start a transaction on the partition, the partition rejects it and remembers the guard. The
 * caller then verifies with the transaction coordinator that the partition is part of an open
 * transaction, and retries with the same guard. A transaction marker appended in between
 * invalidates the guard, because the late batch would start a hanging transaction.
 */
public final class VerificationGuard {
  /** Identifies the leadership in which the partition asked for verification. */
  private volatile @Nullable Object term;

  /**
   * Returns true if the partition requires verification with the transaction coordinator before it
   * accepts the batch.
   */
  public boolean isVerificationRequired() {
    return term != null;
  }

  void requireVerification(Object term) {
    this.term = term;
  }

  boolean isFrom(Object term) {
    return term.equals(this.term);
  }
}
