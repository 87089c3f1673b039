package io.castellan.server.kafka.log;

import io.castellan.server.kafka.TopicPartition;
import java.util.SplittableRandom;

/**
 * The age at which the active segment rolls: the configured age minus random jitter, so that logs
 * do not all roll at once. Owned by the partition's lane.
 */
final class RollAge {
  private final SplittableRandom random;
  private long ms;

  RollAge(TopicPartition topicPartition, LogConfig config) {
    // The jitter only spreads partitions apart, so a fixed seed per partition is enough.
    this.random = new SplittableRandom(topicPartition.hashCode());
    choose(config);
  }

  /** Picks a new jitter, after a roll or a config change. */
  void choose(LogConfig config) {
    long jitter = Math.min(config.segmentJitterMs(), config.segmentMs());
    ms = config.rollMs() - (jitter == 0 ? 0 : random.nextLong(jitter));
  }

  long ms() {
    return ms;
  }
}
