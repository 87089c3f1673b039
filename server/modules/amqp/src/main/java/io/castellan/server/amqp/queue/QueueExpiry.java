package io.castellan.server.amqp.queue;

import java.util.function.LongSupplier;

/**
 * The timer of {@code x-expires}. Unlike a message's TTL, it stands still during the {@linkplain
 * QueueState.Owner#downtimeMs downtime} of the queue's owner.
 *
 * <p>Invariant: whatever holds a message up on its way to this queue postpones the queue's end by
 * at least as much. So a message still passes a chain of delay queues that it would have passed on
 * time.
 */
final class QueueExpiry {
  private final LongSupplier downtimeMs;
  private long countedDowntimeMs;
  private long horizonMs;

  QueueExpiry(long atMs, LongSupplier downtimeMs) {
    this.downtimeMs = downtimeMs;
    countedDowntimeMs = downtimeMs.getAsLong();
    horizonMs = atMs;
  }

  /** Returns when the queue ends. */
  long atMs() {
    return horizonMs + downtimeMs.getAsLong() - countedDowntimeMs;
  }

  /**
   * Returns when the queue would have ended without the downtime since its last use or publish.
   * Messages that expire by then leave as dead letters, and later ones end with the queue.
   */
  long horizonMs() {
    return horizonMs;
  }

  /** Never makes the end earlier: a clock that is set back delays the queue's messages too. */
  void postponeTo(long atMs) {
    onPublished();
    horizonMs = Math.max(horizonMs, atMs);
  }

  /** A message that the downtime has made late must still find the time to expire here. */
  void onPublished() {
    horizonMs = atMs();
    countedDowntimeMs = downtimeMs.getAsLong();
  }
}
