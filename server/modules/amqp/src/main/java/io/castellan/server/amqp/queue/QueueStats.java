package io.castellan.server.amqp.queue;

import io.castellan.server.amqp.wire.Tagged;

/**
 * A queue's counts. The bytes are those of the bodies. The totals start at 0 with each owner.
 *
 * @param idleSinceMs when the queue was last used or published to
 * @param dead the dead letters that wait for their new queues, and are neither ready nor unacked
 */
public record QueueStats(
    long ready,
    long unacked,
    int consumers,
    long readyBytes,
    long unackedBytes,
    long heapBytes,
    long published,
    long delivered,
    long redelivered,
    long acked,
    long idleSinceMs,
    @Tagged(1) long dead,
    @Tagged(2) long deadBytes) {
  public static final QueueStats EMPTY = new QueueStats(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

  /** Describes a queue without dead letters. */
  public QueueStats(
      long ready,
      long unacked,
      int consumers,
      long readyBytes,
      long unackedBytes,
      long heapBytes,
      long published,
      long delivered,
      long redelivered,
      long acked,
      long idleSinceMs) {
    this(
        ready,
        unacked,
        consumers,
        readyBytes,
        unackedBytes,
        heapBytes,
        published,
        delivered,
        redelivered,
        acked,
        idleSinceMs,
        0,
        0);
  }

  /** Returns the number of all messages that the queue holds. */
  public long messages() {
    return ready + unacked + dead;
  }

  public long messageBytes() {
    return readyBytes + unackedBytes + deadBytes;
  }

  /** Adds another queue's counts, or with a sign of -1 subtracts them. */
  public QueueStats plus(int sign, QueueStats other) {
    return new QueueStats(
        ready + sign * other.ready,
        unacked + sign * other.unacked,
        consumers + sign * other.consumers,
        readyBytes + sign * other.readyBytes,
        unackedBytes + sign * other.unackedBytes,
        heapBytes + sign * other.heapBytes,
        published + sign * other.published,
        delivered + sign * other.delivered,
        redelivered + sign * other.redelivered,
        acked + sign * other.acked,
        0,
        dead + sign * other.dead,
        deadBytes + sign * other.deadBytes);
  }
}
