package io.castellan.server.kafka.replication.fetcher;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.lane.Clock;

/**
 * Limits the replication rate of out-of-sync replicas so that they do not starve clients (KIP-73).
 * There is one instance for the leader side and one for the follower side. Thread-safe.
 *
 * <p>As in Apache Kafka, a fetch is never made smaller to fit the limit, and its bytes are
 * forgotten after the sample windows. One fetch per such period therefore passes even the lowest
 * limit.
 */
public final class ReplicationThrottle {
  /** The dynamic throttle config: the rate and the throttled replicas. */
  public interface Config {
    /** Returns the rate limit, or {@link Long#MAX_VALUE} if there is none. */
    long bytesPerSecond();

    /** Returns true if this broker's replica of the partition is in the throttled replicas list. */
    boolean appliesTo(TopicPartition partition);
  }

  /** A throttle with no limit. */
  public static final ReplicationThrottle NONE =
      new ReplicationThrottle(
          new Config() {
            @Override
            public long bytesPerSecond() {
              return Long.MAX_VALUE;
            }

            @Override
            public boolean appliesTo(TopicPartition partition) {
              return false;
            }
          },
          2,
          1,
          Clock.SYSTEM);

  private final Config config;
  private final Clock clock;
  private final ReplicationRate rate;

  /**
   * Creates a throttle.
   *
   * @param windows {@code replication.quota.window.num}
   * @param windowSeconds {@code replication.quota.window.size.seconds}
   */
  public ReplicationThrottle(Config config, int windows, int windowSeconds, Clock clock) {
    this.config = config;
    this.clock = clock;
    this.rate = new ReplicationRate(windows, windowSeconds * 1000L);
  }

  /** Returns true if a rate limit is configured. */
  boolean isEnabled() {
    return config.bytesPerSecond() < Long.MAX_VALUE;
  }

  /**
   * Returns true if the partition is throttled and the quota is exceeded. Call this only for
   * out-of-sync replicas.
   */
  public boolean shouldThrottle(TopicPartition partition) {
    long limit = config.bytesPerSecond();
    if (limit == Long.MAX_VALUE || !config.appliesTo(partition)) {
      return false;
    }
    return rate.perSecond(clock.monotonicMs()) > limit;
  }

  /** Counts bytes sent or received for a partition against the quota. */
  public void record(TopicPartition partition, long bytes) {
    if (bytes > 0 && config.bytesPerSecond() < Long.MAX_VALUE && config.appliesTo(partition)) {
      rate.add(bytes, clock.monotonicMs());
    }
  }
}
