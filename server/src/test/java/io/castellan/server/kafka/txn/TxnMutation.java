package io.castellan.server.kafka.txn;

/**
 * A deliberate bug that breaks transaction atomicity, used to verify that the simulation detects
 * it.
 */
enum TxnMutation {
  /** No bug is injected. */
  NONE,
  /** Responses and markers are sent before the coordinator's record is committed. */
  TELLS_BEFORE_IT_STANDS,
  /** Partitions accept markers from fenced coordinators. */
  BELIEVES_REPLACED_COORDINATORS,
  /** Only the last partition of a transaction is added at the coordinator. */
  FORGETS_PARTITIONS
}
