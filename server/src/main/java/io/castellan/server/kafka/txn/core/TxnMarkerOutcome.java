package io.castellan.server.kafka.txn.core;

/** The result of writing a transaction marker to one partition. */
public enum TxnMarkerOutcome {
  /** The marker is committed, or is not needed, for example because the partition was deleted. */
  DONE,
  /**
   * The write must be retried: the leader is unknown, unreachable or has too few in-sync replicas.
   */
  RETRY,
  /** The partition has seen a higher coordinator epoch. */
  COORDINATOR_FENCED
}
