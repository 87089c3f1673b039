package io.castellan.server.kafka.share.partition;

/**
 * A deliberate bug that breaks the delivery guarantees, used to verify that the simulation detects
 * it.
 */
public enum InjectedSharePartitionBug {
  /** No bug is injected. */
  NONE,
  /**
   * Injected bug: an acknowledgement is reported as successful although its write to the share
   * coordinator was lost.
   */
  ACKNOWLEDGE_LOST_WRITE,
  /** Injected bug: acquisition locks expire before the lock duration has elapsed. */
  EXPIRE_LOCKS_EARLY,
  /** Injected bug: a new share coordinator replays only snapshots and ignores updates. */
  SKIP_UPDATES_ON_LOAD
}
