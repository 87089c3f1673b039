package io.castellan.server.zk.request;

import io.castellan.server.config.ZooThrottle;
import io.castellan.server.zk.metrics.ZkThrottleMetrics;
import io.castellan.zk.protocol.OpCode;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number of requests in flight. Further requests wait in arrival order, which preserves
 * each connection's order. Owned by the ensemble lane.
 *
 * <p>A stale request is dropped when it reaches the head of the queue, and a request that has
 * waited too long fails with THROTTLEDOP (ZOOKEEPER-3243).
 */
final class RequestThrottler {
  private final ZooThrottle.Requests config;
  private final ZkThrottleMetrics metrics;
  private final Deque<QueuedRequest> queued = new ArrayDeque<>();
  private int inFlight;
  private boolean dispatching;

  private record QueuedRequest(ZkServerCnxn client, ZkClientRequest request, long enqueuedNanos) {
    long waitedMs(long nowNanos) {
      return TimeUnit.NANOSECONDS.toMillis(nowNanos - enqueuedNanos);
    }
  }

  RequestThrottler(ZooThrottle.Requests config, ZkThrottleMetrics metrics) {
    this.config = config;
    this.metrics = metrics;
  }

  /** Dispatches the request, or queues it if the limit on in-flight requests has been reached. */
  void onRequest(ZkServerCnxn client, ZkClientRequest request, long nowNanos) {
    if (config.maxUnderWay() <= 0) {
      client.dispatch(request);
      return;
    }
    if (inFlight >= config.maxUnderWay()) {
      metrics.onWait();
    }
    queued.add(new QueuedRequest(client, request, nowNanos));
    dispatchQueued(nowNanos);
  }

  /** Increments the in-flight count for a request that bypasses the throttle's queue. */
  void onUnthrottledRequest() {
    inFlight++;
  }

  /**
   * Decrements the count of in-flight requests after a request has completed or been abandoned, and
   * dispatches any queued requests that now fit.
   */
  void onFinished(long nowNanos) {
    if (config.maxUnderWay() > 0) {
      inFlight--;
      dispatchQueued(nowNanos);
    }
  }

  /**
   * Dispatches queued requests until the limit on in-flight requests is reached. A dispatched read
   * completes at once and calls this method again through {@link #onFinished}; that nested call
   * does nothing.
   */
  private void dispatchQueued(long nowNanos) {
    if (dispatching) {
      return;
    }
    dispatching = true;
    while (!queued.isEmpty()) {
      QueuedRequest next = queued.element();
      boolean timedOut = config.checksLatency() && exceedsSessionTimeout(next, nowNanos);
      boolean stale = timedOut || (config.checksConnection() && next.client.isDisconnected());
      if (next.client.isAborted() || (config.dropsStale() && stale)) {
        queued.remove();
        metrics.onStale(true);
        next.client.discard(next.request);
        if (timedOut) {
          next.client.abort();
        }
      } else if (inFlight < config.maxUnderWay()) {
        queued.remove();
        inFlight++;
        if (stale) {
          metrics.onStale(false);
        }
        metrics.onDequeued(next.waitedMs(nowNanos));
        next.client.dispatch(rejectIfOverdue(next, nowNanos));
      } else {
        break;
      }
    }
    dispatching = false;
  }

  private static boolean exceedsSessionTimeout(QueuedRequest queued, long nowNanos) {
    var session = queued.client.session();
    return session != null && queued.waitedMs(nowNanos) > session.timeoutMs();
  }

  private ZkClientRequest rejectIfOverdue(QueuedRequest queued, long nowNanos) {
    ZkClientRequest request = queued.request;
    boolean overdue =
        config.maxWaitMs() > 0
            && queued.waitedMs(nowNanos) > config.maxWaitMs()
            && request.op() != OpCode.PING
            && request.op() != OpCode.CLOSE_SESSION
            // Do not replace the error of an already rejected request, such as one with an unknown
            // opcode, with THROTTLEDOP. The original error may require closing the connection.
            && !(request.handler() instanceof ZkRejectedRequestHandler);
    if (overdue) {
      metrics.onThrottledOp();
    }
    return overdue ? request.rejected(ZkRejectedRequestHandler.THROTTLED) : request;
  }
}
