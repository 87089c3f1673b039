package io.castellan.server.kafka.txn.core;

import org.jspecify.annotations.Nullable;

/**
 * The transaction state of a transactional id (KIP-98), with the codes stored in the log and the
 * names that tools show.
 *
 * <pre>
 *   EMPTY ──▶ ONGOING ──▶ PREPARE_COMMIT ──▶ COMPLETE_COMMIT ──▶ ONGOING or EMPTY
 *                  └────▶ PREPARE_ABORT  ──▶ COMPLETE_ABORT  ──▶ ONGOING or EMPTY
 * </pre>
 */
public enum KafkaTransactionState {
  /** The producer has an id and epoch but has not started a transaction. */
  EMPTY(0, "Empty"),
  /** A transaction is open and has partitions. */
  ONGOING(1, "Ongoing"),
  /** The commit is decided, and its markers are being written. */
  PREPARE_COMMIT(2, "PrepareCommit"),
  /** The abort is decided, and its markers are being written. */
  PREPARE_ABORT(3, "PrepareAbort"),
  /**
   * The transaction is committed, and the commit marker has been written to all of its partitions.
   */
  COMPLETE_COMMIT(4, "CompleteCommit"),
  /** The transaction is aborted, and the abort marker has been written to all of its partitions. */
  COMPLETE_ABORT(5, "CompleteAbort"),
  /** The transactional id has expired. Never stored; the log has a tombstone instead. */
  DEAD(6, "Dead"),
  /**
   * A transient transaction state that Apache Kafka uses while it fences a producer, and never
   * writes to the log.
   */
  PREPARE_EPOCH_FENCE(7, "PrepareEpochFence");

  private final byte code;
  private final String text;

  KafkaTransactionState(int code, String text) {
    this.code = (byte) code;
    this.text = text;
  }

  /**
   * Returns the transaction state's name as command-line tools print it, such as {@code
   * PrepareCommit}.
   */
  public String text() {
    return text;
  }

  /** Returns the code that represents this state in the transaction log. */
  byte code() {
    return code;
  }

  /**
   * Returns the transaction state that the given code represents in the transaction log, or null if
   * there is none.
   */
  static @Nullable KafkaTransactionState ofCode(int code) {
    for (KafkaTransactionState state : values()) {
      if (state.code == code) {
        return state;
      }
    }
    return null;
  }

  /**
   * Returns the transaction state with the given name, such as {@code PrepareCommit}, or null if
   * there is none.
   */
  public static @Nullable KafkaTransactionState ofText(String text) {
    for (KafkaTransactionState state : values()) {
      if (state.text.equals(text)) {
        return state;
      }
    }
    return null;
  }

  /** Returns whether the outcome is decided and the markers are being written. */
  public boolean isPrepared() {
    return this == PREPARE_COMMIT || this == PREPARE_ABORT;
  }

  /** Returns whether the transaction is complete and all markers are written. */
  boolean isComplete() {
    return this == COMPLETE_COMMIT || this == COMPLETE_ABORT;
  }

  /** Returns whether the state is a prepared or completed commit. */
  boolean isCommit() {
    return this == PREPARE_COMMIT || this == COMPLETE_COMMIT;
  }
}
