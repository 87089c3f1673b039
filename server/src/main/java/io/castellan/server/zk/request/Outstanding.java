package io.castellan.server.zk.request;

import io.castellan.server.config.ZooThrottle;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the requests that the server has read but not yet responded to. Event loops count arrivals
 * and the ensemble lane counts completions. Any thread may read the totals, which can be slightly
 * stale.
 */
public final class Outstanding {
  private final ZooThrottle.Large limit;
  private final AtomicLong largeBytes = new AtomicLong();
  private final LongAdder admitted = new LongAdder();
  private final LongAdder admittedBytes = new LongAdder();
  private volatile long answered;
  private volatile long answeredBytes;
  private long answeredNow;
  private long answeredBytesNow;

  Outstanding(ZooThrottle.Large limit) {
    this.limit = limit;
  }

  /**
   * Admits a request unless it is large and would exceed the total size limit for large requests.
   * Called on an event loop.
   *
   * @return whether the request was admitted
   */
  public boolean tryAdmit(int bytes) {
    if (!limit.concerns(bytes)) {
      return true;
    }
    if (largeBytes.addAndGet(bytes) > limit.maxBytes()) {
      largeBytes.addAndGet(-bytes);
      return false;
    }
    return true;
  }

  /** Counts requests that have been read. Called on an event loop. */
  public void onAdmitted(int count, long bytes) {
    admitted.add(count);
    admittedBytes.add(bytes);
  }

  /** Counts a completed request. Called on the ensemble lane. */
  void onAnswered(int bytes) {
    answeredNow++;
    answeredBytesNow += bytes;
    if (limit.concerns(bytes)) {
      largeBytes.addAndGet(-bytes);
    }
  }

  /** Makes the completions visible to other threads. Called on the ensemble lane once per drain. */
  public void publish() {
    if (answered != answeredNow) {
      answered = answeredNow;
      answeredBytes = answeredBytesNow;
    }
  }

  /** Returns the number of outstanding requests. */
  public long count() {
    return Math.max(0, admitted.sum() - answered);
  }

  /** Returns the total size of the outstanding requests. */
  public long bytes() {
    return Math.max(0, admittedBytes.sum() - answeredBytes);
  }
}
