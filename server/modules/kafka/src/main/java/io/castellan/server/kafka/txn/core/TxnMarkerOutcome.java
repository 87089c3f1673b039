package io.castellan.server.kafka.txn.core;

/** The result of writing a transaction marker to one partition. */
public enum TxnMarkerOutcome {
  /**
   * The transaction marker was written and replicated, or it is no longer needed, for example
   * because the partition was deleted.
   */
  DONE,
  /**
   * Writing the transaction marker must be retried, because the partition leader is unknown or
   * unreachable, or has too few in-sync replicas.
   */
  RETRY,
  /**
   * The partition rejected the marker, because it has already seen a transaction coordinator with a
   * higher epoch.
   */
  COORDINATOR_FENCED
}
