package io.castellan.server.zk.metrics;

import static io.castellan.server.metrics.SummaryMetric.Detail.ADVANCED;
import static io.castellan.server.metrics.SummaryMetric.Detail.BASIC;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SingleWriterCounter;
import io.castellan.server.metrics.SummaryMetric;

/** The metrics of the connection throttle and the request throttle. Owned by the ensemble lane. */
public final class ZkThrottleMetrics {
  private final SummaryMetric tokenDeficit;
  private final SingleWriterCounter waits;
  private final SummaryMetric waitMs;
  private final SingleWriterCounter stale;
  private final SingleWriterCounter staleDropped;
  private final SingleWriterCounter staleReplies;
  private final SingleWriterCounter throttledOps;

  ZkThrottleMetrics(MetricRegistry registry) {
    tokenDeficit = registry.summary("connection_token_deficit", BASIC);
    waits = registry.counter("request_throttle_wait_count");
    waitMs = registry.summary("request_throttle_queue_time_ms", ADVANCED);
    stale = registry.counter("stale_requests");
    staleDropped = registry.counter("stale_requests_dropped");
    staleReplies = registry.counter("stale_replies");
    throttledOps = registry.counter("throttled_ops");
  }

  /**
   * Records how many tokens are missing from the connection throttle's token bucket when a connect
   * request arrives.
   */
  public void onConnect(int deficit) {
    tokenDeficit.add(deficit);
  }

  /** Counts a request that has to wait in the throttle's queue. */
  public void onWait() {
    waits.increment();
  }

  /** Records how long a request waited in the throttle before it was dispatched. */
  public void onDequeued(long waitedMs) {
    waitMs.add(waitedMs);
  }

  /** Counts a request that was stale when it reached the head of the throttle's queue. */
  public void onStale(boolean dropped) {
    stale.increment();
    if (dropped) {
      staleDropped.increment();
    }
  }

  /** Counts a response that was produced after its connection had closed. */
  public void onStaleReply() {
    staleReplies.increment();
  }

  /** Counts a request that failed with THROTTLEDOP because it waited too long. */
  public void onThrottledOp() {
    throttledOps.increment();
  }
}
