package io.castellan.server.zk.request;

import io.castellan.server.config.ZooThrottle;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the requests that the server has read but not yet responded to. Event loops count arrivals
 * and the ensemble lane counts completions. Any thread may read the totals, which can be slightly
 * stale.
 */
public final class ZkOutstandingRequestCounter {
  private final ZooThrottle.Large largeRequestLimit;
  private final AtomicLong largeBytes = new AtomicLong();
  private final LongAdder admitted = new LongAdder();
  private final LongAdder admittedBytes = new LongAdder();
  private volatile long publishedCompleted;
  private volatile long publishedCompletedBytes;
  private long completed;
  private long completedBytes;

  ZkOutstandingRequestCounter(ZooThrottle.Large largeRequestLimit) {
    this.largeRequestLimit = largeRequestLimit;
  }

  /**
   * Admits a request unless it is large and would exceed the total size limit for large requests.
   * Called on an event loop.
   *
   * @return whether the request was admitted
   */
  public boolean tryAdmit(int bytes) {
    if (!largeRequestLimit.concerns(bytes)) {
      return true;
    }
    if (largeBytes.addAndGet(bytes) > largeRequestLimit.maxBytes()) {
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
  void onCompleted(ZkClientRequest request) {
    int bytes = request.bytes();
    completed++;
    completedBytes += request.heapBytes();
    if (largeRequestLimit.concerns(bytes)) {
      largeBytes.addAndGet(-bytes);
    }
  }

  /**
   * Makes the count of completed requests visible to other threads. Called on the ensemble lane
   * each time it has emptied its task queue.
   */
  public void publish() {
    if (publishedCompleted != completed) {
      publishedCompleted = completed;
      publishedCompletedBytes = completedBytes;
    }
  }

  /** Returns the number of outstanding requests. */
  public long count() {
    return Math.max(0, admitted.sum() - publishedCompleted);
  }

  /** Returns the estimated heap of the outstanding requests. */
  public long bytes() {
    return Math.max(0, admittedBytes.sum() - publishedCompletedBytes);
  }
}
