package io.castellan.server.kafka.share.partition;

/**
 * A deliberate bug that breaks the delivery guarantees, used to verify that the simulation detects
 * it.
 */
public enum SharePartitionSimulationBug {
  /** No bug is injected. */
  NONE,
  /** An acknowledgement succeeds although its state write was lost. */
  ACKNOWLEDGE_LOST_WRITE,
  /** Acquisition locks expire earlier than members were promised. */
  EXPIRE_LOCKS_EARLY,
  /** A new share coordinator replays only snapshots and ignores updates. */
  SKIP_UPDATES_ON_LOAD
}
