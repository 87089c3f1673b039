package io.castellan.server.kafka.controller.core;

/**
 * A safeguard that is disabled on purpose, to check that the simulation detects the resulting
 * failure.
 */
enum KafkaClusterSimulationBug {
  /** All safeguards are enabled. */
  NONE,
  /** Controller writes are not fenced by the controller epoch. */
  UNFENCED_CONTROLLER_WRITES,
  /** Replicas are notified of a state before it is stored in ZooKeeper. */
  NOTIFIES_BEFORE_WRITE,
  /** Brokers accept requests from controllers that have been replaced. */
  ACCEPTS_STALE_CONTROLLER,
  /** The high watermark ignores a replica whose addition to the ISR is pending (KIP-497). */
  IGNORES_PENDING_ISR,
  /** A replica outside the ISR may be elected leader. */
  UNCLEAN_ELECTION,
  /** A follower keeps records that its new leader does not have. */
  DOES_NOT_TRUNCATE,
  /** A broker does not report its unclean shutdown (KIP-966). */
  HIDES_UNCLEAN_SHUTDOWN,
  /** A leader appends a duplicate of a retried record. */
  IGNORES_SEQUENCES,
  /** A new leader reports the end offset before its high watermark has caught up (KIP-207). */
  REPORTS_END_OFFSET_TOO_EARLY,
  /** A read_committed consumer gets records of open transactions. */
  READS_OPEN_TRANSACTIONS
}
