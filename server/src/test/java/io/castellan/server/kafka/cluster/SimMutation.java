package io.castellan.server.kafka.cluster;

/** A safeguard that is disabled on purpose, to check that the simulation detects the result. */
enum SimMutation {
  /** All safeguards are enabled. */
  NONE,
  /** Controller writes are not fenced by the controller epoch. */
  WRITES_AFTER_ITS_TIME,
  /** Replicas are notified of a state before it is stored in ZooKeeper. */
  TELLS_BEFORE_IT_STANDS,
  /** Brokers accept requests from controllers that have been replaced. */
  LISTENS_TO_FORMER_CONTROLLERS,
  /** The high watermark ignores a replica whose addition to the ISR is pending (KIP-497). */
  FORGETS_WHAT_IT_ASKED_FOR,
  /** A replica outside the ISR may be elected leader. */
  LETS_ANYBODY_LEAD,
  /** A follower keeps records that its new leader does not have. */
  DOES_NOT_TRUNCATE,
  /** A broker does not report its unclean shutdown (KIP-966). */
  HIDES_LOST_POWER,
  /** A leader appends a duplicate of a retried record. */
  FORGETS_SEQUENCES,
  /** A new leader reports the end offset before its high watermark has caught up (KIP-207). */
  TELLS_THE_END_TOO_SOON,
  /** A read_committed consumer gets records of open transactions. */
  READS_OPEN_TRANSACTIONS
}
