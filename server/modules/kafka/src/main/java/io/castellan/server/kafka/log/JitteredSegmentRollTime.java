package io.castellan.server.kafka.log;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.SplittableRandom;

/**
 * The age at which the active segment rolls: the configured age minus random jitter, so that logs
 * do not all roll at once. Owned by the partition's lane.
 */
final class JitteredSegmentRollTime {
  private final SplittableRandom random;
  private long maxAgeMs;

  JitteredSegmentRollTime(TopicPartition topicPartition, TopicConfig config) {
    // The jitter only has to make partitions roll at different times, so a fixed seed per partition
    // is enough.
    this.random = new SplittableRandom(topicPartition.hashCode());
    recompute(config);
  }

  /**
   * Recomputes the age at which the active segment rolls, with a new random {@code
   * segment.jitter.ms} offset. Called after a roll or a config change.
   */
  void recompute(TopicConfig config) {
    long jitter = Math.min(config.segmentJitterMs(), config.segmentMs());
    maxAgeMs = rollMs(config) - (jitter == 0 ? 0 : random.nextLong(jitter));
  }

  long maxAgeMs() {
    return maxAgeMs;
  }

  /**
   * Returns the time after which a segment rolls, before jitter is subtracted. This is {@code
   * segment.ms}. For a compacted log it is capped at {@code max.compaction.lag.ms}, because the
   * active segment is never compacted.
   */
  private static long rollMs(TopicConfig config) {
    return config.compact()
        ? Math.min(config.segmentMs(), config.maxCompactionLagMs())
        : config.segmentMs();
  }
}
