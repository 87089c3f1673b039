package io.castellan.server.amqp.queue;

import static io.castellan.server.amqp.queue.MessageIndex.NEVER;

/**
 * The dead letters of a queue that were refused or had no route, until their next offer.
 *
 * <p>An offer reads and routes the message, and these may wait for months. So only the first is
 * offered every second, as a probe, and the others follow when it has left. They may have other
 * targets, so they are also offered after one second for each of them, or {@link #MAX_WAIT_MS}.
 */
final class DeadLetterRetries {
  static final long INTERVAL_MS = 1000;

  /** RabbitMQ's interval between two offers. */
  private static final long MAX_WAIT_MS = 180_000;

  private static final long NONE = -1;

  private final IdRuns outgoing;
  private final IdRuns waiting = new IdRuns();
  private long probe = NONE;
  private long sinceMs;

  /** Invariant: while any wait, either this is set or the probe's result is still to come. */
  private long dueMs = NEVER;

  /** Adds to {@code outgoing} what is to be offered again. */
  DeadLetterRetries(IdRuns outgoing) {
    this.outgoing = outgoing;
  }

  boolean isProbe(long id) {
    return id == probe;
  }

  void onRefused(long id, long nowMs) {
    if (isProbe(id)) {
      probe = NONE;
      waiting.addFirst(id);
      dueMs = nowMs + INTERVAL_MS;
      return;
    }
    if (waiting.isEmpty() && probe == NONE) {
      sinceMs = nowMs;
      dueMs = nowMs + INTERVAL_MS;
    }
    waiting.add(id);
  }

  void onRemoved(long id) {
    if (isProbe(id)) {
      probe = NONE;
      waiting.moveTo(outgoing);
    }
  }

  void advance(long nowMs) {
    if (nowMs < dueMs) {
      return;
    }
    dueMs = NEVER;
    if (nowMs - sinceMs > Math.min(MAX_WAIT_MS, waiting.size() * INTERVAL_MS)) {
      waiting.moveTo(outgoing);
    } else {
      probe = waiting.removeFirst();
      outgoing.addFirst(probe);
    }
  }

  long dueMs() {
    return dueMs;
  }

  long size() {
    return waiting.size();
  }

  long heapBytes() {
    return waiting.heapBytes();
  }
}
