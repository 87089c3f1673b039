package io.castellan.server.amqp.queue;

import static io.castellan.server.amqp.queue.MessageIndex.NEVER;

import java.util.function.IntSupplier;

/**
 * The dead letters of a queue that were refused or had no route, until their next offer.
 *
 * <p>An offer reads and routes the message, and these may wait for months. So only the first is
 * offered, as a probe, and the others follow when it has left. While nothing changes, the interval
 * grows until the owner's queues together make one offer a second. The others may have other
 * targets, so they are also offered after one interval for each of them, or {@link #MAX_WAIT_MS}.
 * If none had a route, that waits for a change of the topology.
 */
final class DeadLetterRetries {
  static final long INTERVAL_MS = 1000;

  private static final long MAX_INTERVAL_MS = 30_000;

  /** RabbitMQ's interval between two offers. */
  private static final long MAX_WAIT_MS = 180_000;

  /** A route to a stream also depends on Kafka's ACLs, whose changes are not reported. */
  private static final long UNROUTED_WAIT_MS = 3_600_000;

  private static final long NONE = -1;

  private final IdRuns outgoing;
  private final IntSupplier retryingQueues;
  private final IdRuns waiting = new IdRuns();
  private long probe = NONE;
  private long sinceMs;

  /** Since when no dead letter has left and the topology has not changed. */
  private long stuckSinceMs = NEVER;

  /** Whether any may have a route, as far as the offers since the last full round can tell. */
  private boolean routed;

  /** Invariant: while any wait, either this is set or the probe's result is still to come. */
  private long dueMs = NEVER;

  /** Adds to {@code outgoing} what is to be offered again. */
  DeadLetterRetries(IdRuns outgoing, IntSupplier retryingQueues) {
    this.retryingQueues = retryingQueues;
    this.outgoing = outgoing;
  }

  boolean isProbe(long id) {
    return id == probe;
  }

  void onRefused(long id, boolean hadRoute, long nowMs) {
    routed |= hadRoute;
    stuckSinceMs = Math.min(stuckSinceMs, nowMs);
    if (isProbe(id)) {
      probe = NONE;
      waiting.addFirst(id);
      dueMs = nowMs + intervalMs(nowMs);
      return;
    }
    if (waiting.isEmpty() && probe == NONE) {
      sinceMs = nowMs;
      dueMs = nowMs + intervalMs(nowMs);
    }
    waiting.add(id);
  }

  private long intervalMs(long nowMs) {
    long maxMs = Math.min(MAX_INTERVAL_MS, retryingQueues.getAsInt() * INTERVAL_MS);
    return Math.max(INTERVAL_MS, Math.min(maxMs, (nowMs - stuckSinceMs) / 2));
  }

  void onTopologyChanged(long nowMs) {
    routed = true;
    stuckSinceMs = NEVER;
    dueMs = dueMs == NEVER ? NEVER : Math.min(dueMs, nowMs + INTERVAL_MS);
  }

  void onRemoved(long id) {
    stuckSinceMs = NEVER;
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
    long waitMs = Math.min(MAX_WAIT_MS - MAX_INTERVAL_MS, waiting.size() * intervalMs(nowMs));
    if (nowMs - sinceMs > (routed ? waitMs : UNROUTED_WAIT_MS)) {
      routed = false;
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
