package io.castellan.server.zk;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.net.ResponseQueue;
import io.castellan.server.zk.request.ZkOutstandingRequestCounter;
import io.netty.channel.EventLoop;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;

/**
 * Applies backpressure when the number or total size of outstanding requests exceeds the
 * server-wide limit. A paused connection resumes reading once its own requests have completed or
 * the server has caught up, so clients with no outstanding requests can still ping and keep their
 * sessions.
 */
final class ZkOutstandingRequestLimiter {
  /** Limit on the memory held by outstanding requests. A single request may exceed it. */
  private static final long MAX_BYTES = Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 16);

  /**
   * Every connection may have one request beyond {@link #MAX_BYTES}, so many connections can hold
   * much more. Beyond this limit and half of the unused state budget, large requests are not
   * admitted.
   */
  private static final long HARD_MAX_BYTES = Runtime.getRuntime().maxMemory() / 8;

  /** The size from which a request, or the requests of one socket read, count as large. */
  static final int LARGE_BYTES = 64 << 10;

  private static final int QUEUE_CHUNK_SIZE = 64;

  private final ZkOutstandingRequestCounter outstanding;
  private final int maxCount;
  private final StateBudget budget;
  private final MpscUnboundedAtomicArrayQueue<PausedConnection> paused =
      new MpscUnboundedAtomicArrayQueue<>(QUEUE_CHUNK_SIZE);

  private record PausedConnection(ResponseQueue queue, EventLoop loop) {}

  /**
   * Creates the server-wide limiter for outstanding requests.
   *
   * @param maxCount the value of {@code zookeeper.globalOutstandingLimit}
   */
  ZkOutstandingRequestLimiter(
      ZkOutstandingRequestCounter outstanding, int maxCount, StateBudget budget) {
    this.budget = budget;
    this.outstanding = outstanding;
    this.maxCount = maxCount;
  }

  /**
   * Counts requests that a connection is submitting to the ensemble lane, and pauses the connection
   * if a limit is exceeded. Called on the connection's event loop.
   */
  void onAdmitted(ResponseQueue queue, EventLoop loop, int count, long bytes) {
    outstanding.onAdmitted(count, bytes);
    if (isOverLimit() && !queue.isThrottled()) {
      queue.setThrottled(true);
      paused.add(new PausedConnection(queue, loop));
    }
  }

  /**
   * Admits a request unless it would exceed the memory limit for large requests. Called on the
   * connection's event loop.
   */
  boolean tryAdmit(int bytes) {
    return outstanding.tryAdmit(bytes);
  }

  /**
   * Resumes paused connections while the server is within its limits. Called when the ensemble lane
   * has drained its queue.
   */
  void onDrained() {
    while (!paused.isEmpty() && !isOverLimit()) {
      PausedConnection next = paused.poll();
      if (next != null && !next.loop.isShuttingDown()) {
        next.loop.execute(() -> next.queue.setThrottled(false));
      }
    }
  }

  /** Returns whether these further bytes would exceed the limit on memory. */
  boolean exceedsLimit(long moreBytes) {
    return outstanding.bytes() + moreBytes > MAX_BYTES;
  }

  /** Returns whether the heap has no room for another large request. */
  boolean isFull() {
    long unusedBytes = Math.max(0, budget.limit() - budget.used());
    return outstanding.bytes() > HARD_MAX_BYTES + unusedBytes / 2;
  }

  private boolean isOverLimit() {
    return outstanding.count() > maxCount || outstanding.bytes() > MAX_BYTES;
  }
}
