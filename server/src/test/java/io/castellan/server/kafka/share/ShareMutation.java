package io.castellan.server.kafka.share;

/**
 * A deliberate bug that breaks the delivery guarantees, used to verify that the simulation detects
 * it.
 */
public enum ShareMutation {
  /** No bug is injected. */
  NONE,
  /** An acknowledgement succeeds although its state write was lost. */
  TELLS_BEFORE_IT_STANDS,
  /** Acquisition locks expire earlier than members were promised. */
  TAKES_BACK_TOO_EARLY,
  /** A new share coordinator replays only snapshots and ignores updates. */
  PASSES_OVER_UPDATES
}
