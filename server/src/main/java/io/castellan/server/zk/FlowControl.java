package io.castellan.server.zk;

import io.castellan.server.net.ReplyQueue;
import io.castellan.server.zk.request.Outstanding;
import io.netty.channel.EventLoop;
import org.jctools.queues.MpscUnboundedArrayQueue;

/**
 * Applies backpressure when the number or total size of outstanding requests exceeds the
 * server-wide limit. A paused connection resumes reading once its own requests have completed or
 * the server has caught up, so clients with no outstanding requests can still ping and keep their
 * sessions.
 */
final class FlowControl {
  /** Limit on the memory held by outstanding requests. A single request may exceed it. */
  private static final long MAX_BYTES = 64L * 1024 * 1024;

  private static final int CHUNK = 64;

  private final Outstanding outstanding;
  private final int maxCount;
  private final MpscUnboundedArrayQueue<Held> held = new MpscUnboundedArrayQueue<>(CHUNK);

  private record Held(ReplyQueue queue, EventLoop loop) {}

  /**
   * Creates the limiter.
   *
   * @param maxCount the value of {@code zookeeper.globalOutstandingLimit}
   */
  FlowControl(Outstanding outstanding, int maxCount) {
    this.outstanding = outstanding;
    this.maxCount = maxCount;
  }

  /**
   * Counts requests that a connection is submitting to the ensemble lane, and pauses the connection
   * if a limit is exceeded. Called on the connection's event loop.
   */
  void onAdmitted(ReplyQueue queue, EventLoop loop, int count, long bytes) {
    outstanding.onAdmitted(count, bytes);
    if (isOver() && !queue.isHeldBack()) {
      queue.holdBack(true);
      held.add(new Held(queue, loop));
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
    while (!held.isEmpty() && !isOver()) {
      Held next = held.poll();
      if (next != null && !next.loop.isShuttingDown()) {
        next.loop.execute(() -> next.queue.holdBack(false));
      }
    }
  }

  private boolean isOver() {
    return outstanding.count() > maxCount || outstanding.bytes() > MAX_BYTES;
  }
}
