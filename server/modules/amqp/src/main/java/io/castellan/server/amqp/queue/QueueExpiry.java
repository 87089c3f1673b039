package io.castellan.server.amqp.queue;

/**
 * The timer of {@code x-expires}. Unlike a message's TTL, it stands still during the {@linkplain
 * QueueState.Owner#downtimeMs downtime} of the queue's owner.
 *
 * <p>Invariant: if the queue has a dead letter exchange, an outage that holds up a message on its
 * way here postpones the queue's end by at least as much. Another node's outage counts as downtime
 * once it is noticed, and the {@linkplain QueueState.Owner#graceMs grace} covers it until then. So
 * a message still passes a chain of delay queues that it would have passed on time.
 */
final class QueueExpiry {
  private final QueueState.Owner owner;
  private final boolean forwards;
  private long countedDowntimeMs;
  private long horizonMs;

  /** Whether another queue has sent it a message, which may have been late. */
  private boolean chained;

  QueueExpiry(long atMs, QueueState.Owner owner, boolean forwards) {
    this.owner = owner;
    this.forwards = forwards;
    countedDowntimeMs = owner.downtimeMs(forwards);
    horizonMs = atMs;
  }

  /** Returns when the queue ends. */
  long atMs() {
    return horizonMs + graceMs() + owner.downtimeMs(forwards) - countedDowntimeMs;
  }

  /**
   * Returns when the queue would have ended without the downtime since its last use or publish.
   * Messages that expire by then leave as dead letters, and later ones end with the queue.
   */
  long horizonMs() {
    return horizonMs + (chained ? graceMs() : 0);
  }

  void postponeTo(long atMs) {
    countDowntime();
    horizonMs = Math.max(horizonMs, atMs);
  }

  /** A message that the downtime has made late must still find the time to expire here. */
  void onPublished(boolean forwarded) {
    chained |= forwarded;
    countDowntime();
  }

  private void countDowntime() {
    horizonMs += owner.downtimeMs(forwards) - countedDowntimeMs;
    countedDowntimeMs = owner.downtimeMs(forwards);
  }

  private long graceMs() {
    return forwards ? owner.graceMs() : 0;
  }
}
