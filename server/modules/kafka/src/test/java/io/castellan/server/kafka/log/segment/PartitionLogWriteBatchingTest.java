package io.castellan.server.kafka.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.SegmentFlushTask;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.netty.buffer.ByteBuf;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests appends that are queued one by one ("staged") and then written to the segment file together
 * ("committed").
 */
class PartitionLogWriteBatchingTest {
  private final Path root;

  PartitionLogWriteBatchingTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void queuedAppendsAreInvisibleToReadersUntilWritten() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(1, "a");
      LogView before = test.log.view();
      assertEquals(1, stage(test, PartitionLogFixture.batch(1, "b", "c")).firstOffset());
      assertEquals(3, stage(test, PartitionLogFixture.batch(1, "d")).firstOffset());
      assertEquals(4, test.log.logEndOffset());
      assertEquals(before, test.log.view());
      assertEquals(before.sizeInBytes(), Files.size(file(test)));
      assertEquals(List.of("0:a"), test.read(0, FetchIsolation.LOG_END));

      test.log.commit(PartitionLogFixture.NOW);
      assertEquals(List.of("0:a", "1:b", "2:c", "3:d"), test.read(0, FetchIsolation.LOG_END));
      assertEquals(test.log.view().sizeInBytes(), Files.size(file(test)));
    }
  }

  /**
   * A background fsync of a closed segment is pending when a truncation makes that segment active
   * again. New appends are then buffered in memory, and the fsync task must not write them to the
   * file.
   */
  @Test
  void backgroundFsyncDoesNotWriteQueuedAppends() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(1, "a");
      test.appendValues(1, "b");
      test.log.roll(PartitionLogFixture.NOW);
      SegmentFlushTask task = test.log.pendingFlush();
      assertNotNull(task);
      test.log.truncateTo(1, PartitionLogFixture.NOW);
      stage(test, PartitionLogFixture.batch(1, "c"));
      task.run();
      assertEquals(test.log.view().sizeInBytes(), Files.size(file(test)));
      test.log.commit(PartitionLogFixture.NOW);
      assertEquals(List.of("0:a", "1:c"), test.readAll());
    }
  }

  @Test
  void maxTimestampLookupIgnoresAppendsNotYetWritten() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(1, "a");
      stage(test, PartitionLogFixture.batch(2, "b"));
      TimestampAndOffset largest = test.log.view().offsetOfMaxTimestamp();
      assertNotNull(largest);
      assertEquals(0, largest.offset());
      test.log.commit(PartitionLogFixture.NOW);
      TimestampAndOffset next = test.log.view().offsetOfMaxTimestamp();
      assertNotNull(next);
      assertEquals(1, next.offset());
    }
  }

  @Test
  void crashLosesOnlyAppendsNotYetWrittenToSegment() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(1, "a");
      stage(test, PartitionLogFixture.batch(1, "b"));
      test.crash();
      assertEquals(1, test.log.logEndOffset());
      assertEquals(1, test.appendValues(1, "c"));
      assertEquals(List.of("0:a", "1:c"), test.readAll());
    }
  }

  @Test
  void producerSequenceCheckIncludesBatchesNotYetWritten() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      assertEquals(
          0, stage(test, PartitionLogFixture.producerBatch(9, 0, 0, false, "a")).firstOffset());
      assertEquals(
          1, stage(test, PartitionLogFixture.producerBatch(9, 0, 1, false, "b")).firstOffset());
      LogAppendResult again = stage(test, PartitionLogFixture.producerBatch(9, 0, 0, false, "a"));
      assertTrue(again.duplicate());
      assertEquals(0, again.firstOffset());
      assertEquals(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          stage(test, PartitionLogFixture.producerBatch(9, 0, 5, false, "c")).error());
      test.log.commit(PartitionLogFixture.NOW);
      test.log.updateHighWatermark(test.log.logEndOffset());
      assertEquals(List.of("0:a", "1:b"), test.readAll());
    }
  }

  @Test
  void segmentRollBetweenQueuedAppendsLosesNoRecords() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "200")) {
      for (int i = 0; i < 9; i++) {
        assertEquals(i, stage(test, PartitionLogFixture.batch(1, "v" + i)).firstOffset());
      }
      test.log.commit(PartitionLogFixture.NOW);
      test.log.updateHighWatermark(9);
      assertEquals(9, test.readAll().size());
      try (var files = Files.list(test.directory)) {
        assertTrue(files.filter(name -> name.toString().endsWith(".log")).count() > 3);
      }
    }
  }

  @Test
  void truncateFlushAndCloseWriteQueuedAppendsFirst() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      stage(test, PartitionLogFixture.batch(1, "a", "b"));
      stage(test, PartitionLogFixture.batch(1, "c"));
      test.log.truncateTo(2, PartitionLogFixture.NOW);
      assertEquals(List.of("0:a", "1:b"), test.read(0, FetchIsolation.LOG_END));
      stage(test, PartitionLogFixture.batch(1, "d"));
      test.log.flush();
      assertEquals(3, test.log.recoveryPoint());
      stage(test, PartitionLogFixture.batch(1, "e"));
      test.restart();
      test.log.updateHighWatermark(4);
      assertEquals(List.of("0:a", "1:b", "2:d", "3:e"), test.readAll());
    }
  }

  @Test
  void flushMessagesConfigDoesNotCountAppendsUntilTheyAreWritten() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "flush.messages", "1")) {
      stage(test, PartitionLogFixture.batch(1, "a"));
      stage(test, PartitionLogFixture.batch(1, "b"));
      assertEquals(0, test.log.recoveryPoint());
      test.log.commit(PartitionLogFixture.NOW);
      assertEquals(2, test.log.recoveryPoint());
    }
  }

  @Test
  void recompressedBatchesWrittenTogetherAreReadBackIntact() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "compression.type", "gzip")) {
      stage(test, PartitionLogFixture.batch(Compression.LZ4, 1, "a", "b"));
      stage(test, PartitionLogFixture.batch(Compression.NONE, 1, "c"));
      test.log.commit(PartitionLogFixture.NOW);
      test.log.updateHighWatermark(3);
      assertEquals(List.of("0:a", "1:b", "2:c"), test.readAll());
    }
  }

  @Test
  void releasesBuffersOfQueuedAppendsOnWriteOrClose() throws Exception {
    ByteBuf written = PartitionLogFixture.batch(1, "a");
    ByteBuf abandoned = PartitionLogFixture.batch(1, "b");
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.log.stage(written, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT, null);
      assertEquals(2, written.refCnt());
      test.log.commit(PartitionLogFixture.NOW);
      assertEquals(1, written.refCnt());
      test.log.stage(abandoned, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT, null);
      test.log.closeWithoutFlush();
      assertEquals(1, abandoned.refCnt());
    }
    assertTrue(written.release());
    assertTrue(abandoned.release());
  }

  private static LogAppendResult stage(PartitionLogFixture test, ByteBuf records) {
    try {
      return test.log.stage(records, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT, null);
    } finally {
      records.release();
    }
  }

  private static Path file(PartitionLogFixture test) {
    return SegmentFiles.path(test.directory, 0, SegmentFiles.LOG);
  }
}
