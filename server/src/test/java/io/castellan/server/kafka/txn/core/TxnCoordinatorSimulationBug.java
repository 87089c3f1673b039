package io.castellan.server.kafka.txn.core;

/**
 * A deliberate bug that breaks transaction atomicity, used to verify that the simulation detects
 * it.
 */
enum TxnCoordinatorSimulationBug {
  /** No bug is injected. */
  NONE,
  /** Responses and markers are sent before the coordinator's record is committed. */
  RESPOND_BEFORE_COMMIT,
  /** Partitions accept markers from fenced coordinators. */
  IGNORE_COORDINATOR_EPOCH,
  /** Only the last partition of a transaction is added at the coordinator. */
  ADD_ONLY_LAST_PARTITION
}
