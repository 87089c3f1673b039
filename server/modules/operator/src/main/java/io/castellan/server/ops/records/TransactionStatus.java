package io.castellan.server.ops.records;

/** The outcome of the transaction that a record belongs to. */
public enum TransactionStatus {
  /** The record was not written in a transaction. */
  NONE,
  COMMITTED,
  ABORTED,
  /**
   * The record is at or after the last stable offset, so it is not yet known whether its
   * transaction commits or aborts.
   */
  UNDECIDED
}
