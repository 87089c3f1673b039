package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class JitteredSegmentRollTimeTest {
  @Test
  void maxCompactionLagCapsSegmentRollAgeOnlyInCompactedLog() {
    assertEquals(5000, maxAgeMs("compact"));
    assertEquals(60_000, maxAgeMs("delete"));
  }

  private static long maxAgeMs(String cleanupPolicy) {
    TopicConfig config =
        PartitionLogFixture.config(
            "cleanup.policy",
            cleanupPolicy,
            "segment.ms",
            "60000",
            "max.compaction.lag.ms",
            "5000");
    return new JitteredSegmentRollTime(new TopicPartition("t", 0), config).maxAgeMs();
  }
}
