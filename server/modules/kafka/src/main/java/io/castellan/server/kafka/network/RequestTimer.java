package io.castellan.server.kafka.network;

import io.castellan.server.kafka.network.RequestMetrics.Detail;
import io.castellan.server.net.ResponseSlot;
import java.util.concurrent.TimeUnit;

/**
 * Divides the time of one request into its phases, and adds up what converting its records took.
 * Any thread may mark a boundary. If two lanes mark one at the same moment, either time is right.
 */
final class RequestTimer implements ResponseSlot.SendObserver {
  final long readNanos;
  private final RequestMetrics.Requests metrics;

  // The boundaries, in nanoseconds since the request was read. 0 means not yet.
  private volatile long dequeuedAt;
  private volatile long localEndAt;
  private volatile long completedAt;

  /** Owned by the event loop. */
  private long sendingAt;

  // A request completes only after its conversions, so these need no lock to be read then.
  private long conversionNanos;
  private long temporaryBytes;

  RequestTimer(RequestMetrics.Requests metrics, long readNanos, int requestBytes) {
    this.metrics = metrics;
    this.readNanos = readNanos;
    metrics.add(Detail.REQUEST_BYTES, requestBytes);
  }

  /** Returns the task, which now also ends the queue time if it is the request's first. */
  Runnable endingQueueTime(Runnable task) {
    return () -> {
      endQueueTime();
      task.run();
    };
  }

  void endQueueTime() {
    if (dequeuedAt == 0) {
      dequeuedAt = sinceRead(System.nanoTime());
    }
  }

  void endLocalTime() {
    if (localEndAt == 0 && completedAt == 0) {
      localEndAt = sinceRead(System.nanoTime());
    }
  }

  synchronized void onConverted(long nanos, long bytes) {
    conversionNanos += nanos;
    temporaryBytes += bytes;
  }

  void onCompleted(long nowNanos, int throttleMs) {
    long now = sinceRead(nowNanos);
    long dequeued = dequeuedAt;
    long localEnd = localEndAt == 0 ? now : localEndAt;
    addTime(Detail.QUEUE, dequeued);
    addTime(Detail.LOCAL, localEnd - dequeued);
    addTime(Detail.REMOTE, now - localEnd);
    addTime(Detail.THROTTLE, TimeUnit.MILLISECONDS.toNanos(throttleMs));
    addTime(Detail.CONVERSION, conversionNanos);
    metrics.add(Detail.TEMPORARY_BYTES, temporaryBytes);
    completedAt = now;
  }

  @Override
  public void onSending() {
    sendingAt = sinceRead(System.nanoTime());
    // The connection responds to an abandoned JoinGroup or SyncGroup before its handler completes.
    addTime(Detail.RESPONSE_QUEUE, completedAt == 0 ? 0 : sendingAt - completedAt);
  }

  @Override
  public void onSent() {
    addTime(Detail.RESPONSE_SEND, sinceRead(System.nanoTime()) - sendingAt);
  }

  private long sinceRead(long nowNanos) {
    return Math.max(1, nowNanos - readNanos);
  }

  private void addTime(Detail detail, long nanos) {
    metrics.add(detail, TimeUnit.NANOSECONDS.toMicros(nanos));
  }
}
