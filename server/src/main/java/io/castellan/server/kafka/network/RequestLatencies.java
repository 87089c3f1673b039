package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.metrics.SharedSummary;
import io.castellan.server.metrics.SummarySnapshot;
import java.util.concurrent.TimeUnit;

/**
 * Request latencies of one API in microseconds, from reading a request until its response is ready,
 * including waits for data or replicas. Follower fetches are tracked separately because they
 * long-poll. Thread-safe.
 */
public final class RequestLatencies {
  private final SharedSummary clients = new SharedSummary();
  private final SharedSummary followers = new SharedSummary();

  RequestLatencies() {}

  /** Returns the summary that records this request's latency. */
  SharedSummary summaryFor(Record request) {
    return request instanceof Fetch.Request fetch
            && (fetch.replicaId() >= 0 || fetch.replicaState().replicaId() >= 0)
        ? followers
        : clients;
  }

  static long micros(long nanos) {
    return TimeUnit.NANOSECONDS.toMicros(nanos);
  }

  /** Returns the latencies of client requests. */
  public SummarySnapshot clientLatency() {
    return clients.read();
  }

  /** Returns the latencies of follower fetches. */
  public SummarySnapshot followerLatency() {
    return followers.read();
  }
}
