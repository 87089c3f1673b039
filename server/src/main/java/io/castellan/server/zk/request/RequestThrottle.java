package io.castellan.server.zk.request;

import io.castellan.server.config.ZooThrottle;
import io.castellan.server.zk.metrics.ThrottleMetrics;
import io.castellan.server.zk.txn.WriteRequest.NoBody;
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
final class RequestThrottle {
  private final ZooThrottle.Requests settings;
  private final ThrottleMetrics metrics;
  private final Deque<Held> held = new ArrayDeque<>();
  private int underWay;
  private boolean releasing;

  private record Held(Client client, ClientRequest request, long sinceNanos) {
    long waitedMs(long nowNanos) {
      return TimeUnit.NANOSECONDS.toMillis(nowNanos - sinceNanos);
    }
  }

  RequestThrottle(ZooThrottle.Requests settings, ThrottleMetrics metrics) {
    this.settings = settings;
    this.metrics = metrics;
  }

  /** Dispatches the request, or queues it if the limit has been reached. */
  void onRequest(Client client, ClientRequest request, long nowNanos) {
    if (settings.maxUnderWay() <= 0) {
      client.dispatch(request);
      return;
    }
    if (underWay >= settings.maxUnderWay()) {
      metrics.onWait();
    }
    held.add(new Held(client, request, nowNanos));
    release(nowNanos);
  }

  /** Counts a request that bypasses the queue as in flight. */
  void onUrgent() {
    underWay++;
  }

  /** Frees the slot of a dispatched request that has completed or been abandoned. */
  void onFinished(long nowNanos) {
    if (settings.maxUnderWay() > 0) {
      underWay--;
      release(nowNanos);
    }
  }

  /**
   * Dispatches queued requests up to the limit. Guards against re-entry, because a read completes
   * during dispatch and calls {@link #onFinished}.
   */
  private void release(long nowNanos) {
    if (releasing) {
      return;
    }
    releasing = true;
    while (!held.isEmpty()) {
      Held next = held.element();
      boolean late = settings.checksLatency() && isLate(next, nowNanos);
      boolean stale = late || (settings.checksConnection() && next.client.isGone());
      if (next.client.isGivenUp() || (settings.dropsStale() && stale)) {
        held.remove();
        metrics.onStale(true);
        next.client.abandon(next.request);
        if (late) {
          next.client.giveUp();
        }
      } else if (underWay < settings.maxUnderWay()) {
        held.remove();
        underWay++;
        if (stale) {
          metrics.onStale(false);
        }
        metrics.onBegin(next.waitedMs(nowNanos));
        next.client.dispatch(refusedIfOverdue(next, nowNanos));
      } else {
        break;
      }
    }
    releasing = false;
  }

  private static boolean isLate(Held held, long nowNanos) {
    var session = held.client.session();
    return session != null && held.waitedMs(nowNanos) > session.timeoutMs();
  }

  private ClientRequest refusedIfOverdue(Held held, long nowNanos) {
    ClientRequest request = held.request;
    boolean overdue =
        settings.maxWaitMs() > 0
            && held.waitedMs(nowNanos) > settings.maxWaitMs()
            && request.op() != OpCode.PING
            && request.op() != OpCode.CLOSE_SESSION
            // its error may have to close the connection
            && !(request.handler() instanceof Refusal);
    if (overdue) {
      metrics.onOverdue();
    }
    return overdue
        ? new ClientRequest(
            request.xid(),
            request.op(),
            Refusal.THROTTLED,
            NoBody.INSTANCE,
            request.reply(),
            request.bytes(),
            request.arrivedNanos())
        : request;
  }
}
