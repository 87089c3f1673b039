package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.concurrent.TimeUnit;

/**
 * Request latencies of one API in microseconds, from reading a request until its response is ready,
 * including waits for data or replicas. Follower fetches are tracked separately because they
 * long-poll. Thread-safe.
 */
public final class KafkaApiLatencyStats {
  private final ConcurrentSummaryMetric clients = new ConcurrentSummaryMetric();
  private final ConcurrentSummaryMetric followers = new ConcurrentSummaryMetric();

  KafkaApiLatencyStats() {}

  /**
   * Returns the metric that records this request's latency: the one for follower fetches or the one
   * for client requests.
   */
  ConcurrentSummaryMetric summaryFor(Record request) {
    return request instanceof Fetch.Request fetch
            && (fetch.replicaId() >= 0 || fetch.replicaState().replicaId() >= 0)
        ? followers
        : clients;
  }

  static long micros(long nanos) {
    return TimeUnit.NANOSECONDS.toMicros(nanos);
  }

  /** Returns the latencies of client requests. */
  public SummaryMetricSnapshot clientLatency() {
    return clients.read();
  }

  /** Returns the latencies of follower fetches. */
  public SummaryMetricSnapshot followerLatency() {
    return followers.read();
  }
}
