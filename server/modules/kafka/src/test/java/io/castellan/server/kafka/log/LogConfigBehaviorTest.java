package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.common.TopicPartition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the effects of the topic configs that no other log test covers. */
class LogConfigBehaviorTest {
  private final Path root;

  LogConfigBehaviorTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void preallocatedSegmentIsTrimmedWhenClosed() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            root, "preallocate", "true", "segment.bytes", "20000", "segment.ms", "9")) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      assertEquals(20_000, size(test, 0));
      test.appendValues(PartitionLogFixture.NOW + 10, "b");
      assertEquals(20_000, size(test, 1));
      long used = size(test, 0);
      assertTrue(used > 0 && used < 200, () -> used + " bytes for a segment with one record");
      test.restart();
      assertEquals(used, size(test, 1));
    }
  }

  private static long size(PartitionLogFixture test, long baseOffset) throws Exception {
    return Files.size(test.directory.resolve("%020d.log".formatted(baseOffset)));
  }

  @Test
  void fullIndexRollsSegment() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            root, "segment.index.bytes", "50", "index.interval.bytes", "0")) {
      for (int i = 0; i < 40; i++) {
        test.appendValues(PartitionLogFixture.NOW + i, "v" + i);
      }
      assertTrue(test.log.view().segmentCount() >= 10);
      for (String file : test.files()) {
        if (file.endsWith("index")) {
          long size = Files.size(test.directory.resolve(file));
          assertTrue(size <= 50, () -> file + ": " + size + " bytes");
        }
      }
      assertEquals(40, test.readAll().size());
    }
  }

  @Test
  void segmentJitterSpreadsRollTimes() {
    TopicConfig config =
        PartitionLogFixture.config("segment.ms", "10000", "segment.jitter.ms", "4000");
    long[] ages =
        IntStream.range(0, 100)
            .mapToLong(
                i -> new JitteredSegmentRollTime(new TopicPartition("topic", i), config).maxAgeMs())
            .toArray();
    assertTrue(LongStream.of(ages).allMatch(age -> age > 6_000 && age <= 10_000));
    assertTrue(LongStream.of(ages).distinct().count() > 50);
  }

  @Test
  void flushesAfterFlushMs() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "flush.ms", "1000")) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      test.log.flushIfDue(PartitionLogFixture.NOW + 999);
      assertEquals(0, test.log.recoveryPoint());
      test.log.flushIfDue(PartitionLogFixture.NOW + 1_000);
      assertEquals(1, test.log.recoveryPoint());
    }
  }
}
