package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.common.TopicPartition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

class RetentionLoggingTest {
  private static final long DAY_MS = 86_400_000;

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({"retention.ms, 1000", "retention.bytes, 72"})
  void retentionLogMessageNamesPartitionReasonAndOffsets(String key, String value)
      throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, key, value);
        BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      test.appendValues(PartitionLogFixture.NOW - 2000, "a");
      test.log.roll(PartitionLogFixture.NOW);
      test.appendValues(PartitionLogFixture.NOW, "b");
      test.log.applyRetention(PartitionLogFixture.NOW);
      test.log.applyRetention(PartitionLogFixture.NOW);
      assertEquals(
          List.of(
              "INFO Deleting segments partition=topic-0 reason=["
                  + key
                  + "="
                  + value
                  + "] segments=1 bytes=72 fromOffset=0 untilOffset=1"),
          lines.containing());
    }
  }

  @Test
  void warnsOnceWhenFutureTimestampBlocksRetention() throws Exception {
    try (PartitionLogFixture test =
            PartitionLogFixture.create(root, "retention.ms", Long.toString(DAY_MS));
        BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      test.appendValues(PartitionLogFixture.NOW + 365 * DAY_MS, "a");
      test.log.roll(PartitionLogFixture.NOW);
      test.log.view().segments()[0].setLastModifiedMs(PartitionLogFixture.NOW);
      test.log.applyRetention(PartitionLogFixture.NOW + DAY_MS);
      assertEquals(List.of(), lines.containing());
      test.log.applyRetention(PartitionLogFixture.NOW + DAY_MS + 1);
      test.log.applyRetention(PartitionLogFixture.NOW + DAY_MS + 2);
      lines.assertOne(
          "WARN Retention by time is blocked",
          "partition=topic-0 timestamp=2024-11-13T22:13:20Z offset=0 nextSegmentOffset=1");
    }
  }

  @Test
  void logsAtMost100PartitionMessagesFollowedBySummary() {
    List<Runnable> timers = new ArrayList<>();
    RateLimitedPartitionLogger logger = new RateLimitedPartitionLogger(timers::add);
    try (BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      for (int i = 0; i < 10_000; i++) {
        logger.log(
            LoggerFactory.getLogger(getClass()),
            Level.INFO,
            "Deleted",
            new TopicPartition("t", i),
            "");
      }
      timers.forEach(Runnable::run);
      assertEquals(101, lines.containing().size());
      lines.assertOne("more=9900 examples=[t-100, ");
    }
  }
}
