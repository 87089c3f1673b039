package io.castellan.server.kafka.controller.core;

/**
 * The bugs that can be injected into the simulation, to check that it detects them. Each one
 * disables a safeguard.
 */
enum KafkaSimulationInjectedBug {
  /** No bug is injected. */
  NONE,
  /** Injected bug: the controller's ZooKeeper writes are not fenced by the controller epoch. */
  UNFENCED_CONTROLLER_WRITES,
  /**
   * Injected bug: the controller sends a partition state to the replicas before it stores the state
   * in ZooKeeper.
   */
  NOTIFIES_BEFORE_WRITE,
  /** Injected bug: brokers accept requests from controllers that have been replaced. */
  ACCEPTS_STALE_CONTROLLER,
  /**
   * Injected bug: the high watermark ignores a replica whose addition to the ISR is pending
   * (KIP-497).
   */
  IGNORES_PENDING_ISR,
  /** Injected bug: a replica outside the ISR may be elected leader. */
  UNCLEAN_ELECTION,
  /** Injected bug: a follower keeps records that its new leader does not have. */
  DOES_NOT_TRUNCATE,
  /** Injected bug: a broker does not report its unclean shutdown (KIP-966). */
  HIDES_UNCLEAN_SHUTDOWN,
  /** Injected bug: a leader appends a duplicate of a retried record. */
  IGNORES_SEQUENCES,
  /**
   * Injected bug: a new leader reports the end offset before its high watermark has caught up
   * (KIP-207).
   */
  REPORTS_END_OFFSET_TOO_EARLY,
  /** Injected bug: a read_committed consumer gets records of open transactions. */
  READS_OPEN_TRANSACTIONS,
  /** Injected bug: a refusing broker is taken for dead although its own connections are open. */
  IGNORES_INBOUND_CONNECTIONS
}
