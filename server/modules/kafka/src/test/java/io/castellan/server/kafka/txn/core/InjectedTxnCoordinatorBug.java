package io.castellan.server.kafka.txn.core;

/**
 * A deliberate bug that breaks transaction atomicity, used to verify that the simulation detects
 * it.
 */
enum InjectedTxnCoordinatorBug {
  /** No bug is injected. */
  NONE,
  /**
   * Injected bug: responses and markers are sent before the coordinator's log record is committed.
   */
  RESPOND_BEFORE_COMMIT,
  /** Injected bug: partitions accept markers from fenced coordinators. */
  IGNORE_COORDINATOR_EPOCH,
  /**
   * Injected bug: of a transaction's partitions, only the last one is registered with the
   * coordinator.
   */
  ADD_ONLY_LAST_PARTITION
}
