package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionLogTest {
  private final Path root;

  PartitionLogTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void appendAssignsOffsetsLeaderEpochAndTimestamp() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "message.timestamp.type", "LogAppendTime")) {
      test.log.becomeLeader(7);
      ByteBuf batch = PartitionLogFixture.batch(5, "a", "b", "c").retain();
      LogAppendResult first = test.append(batch, 7);
      assertEquals(0, first.firstOffset());
      assertEquals(2, first.lastOffset());
      assertEquals(PartitionLogFixture.NOW, first.logAppendTimeMs());
      LogAppendResult second = test.append(PartitionLogFixture.batch(5, "d"), 7);
      assertEquals(3, second.firstOffset());
      LogSegmentSlice slice =
          test.log.view().read(0, 1000, FetchIsolation.HIGH_WATERMARK, true).slice();
      assertNotNull(slice);
      Records records =
          new Records().wrap(Unpooled.wrappedBuffer(PartitionLogFixture.bytes(slice)));
      assertTrue(records.next());
      records.ensureValid();
      assertEquals(7, records.batch().partitionLeaderEpoch());
      assertEquals(PartitionLogFixture.NOW, records.maxTimestamp());
      assertEquals(List.of("0:a", "1:b", "2:c", "3:d"), test.readAll());
      batch.release();
    }
  }

  @Test
  void maxTimestampLookupCanReturnRecordBelowLogStartOffset() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(3000, "a");
      test.appendValues(1000, "b");
      test.log.advanceLogStartOffset(1, PartitionLogFixture.NOW);
      assertEquals(new TimestampAndOffset(3000, 0, 0), test.log.view().offsetOfMaxTimestamp());
      test.appendValues(3000, "c");
      assertEquals(new TimestampAndOffset(3000, 2, 0), test.log.view().offsetOfMaxTimestamp());
    }
  }

  @Test
  void readsBackAppendedRecordsAcrossSegmentsAndRestarts() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "8000", "index.interval.bytes", "300")) {
      List<String> expected = new ArrayList<>();
      Compression[] codecs = Compression.values();
      for (int i = 0; i < 400; i++) {
        String[] values = new String[1 + random.nextInt(6)];
        for (int v = 0; v < values.length; v++) {
          values[v] = "v" + random.nextInt(1000) + "x".repeat(random.nextInt(200));
          expected.add(expected.size() + ":" + values[v]);
        }
        LogAppendResult result =
            test.append(
                PartitionLogFixture.batch(
                    codecs[random.nextInt(codecs.length)], PartitionLogFixture.NOW + i, values));
        assertEquals(ErrorCode.NONE, result.error(), "seed " + seed);
      }
      assertTrue(test.log.view().segmentCount() > 5);
      for (int round = 0; round < 3; round++) {
        assertEquals(expected, test.readAll(), "seed " + seed);
        for (int i = 0; i < 200; i++) {
          int from = random.nextInt(expected.size());
          assertEquals(
              expected.subList(from, expected.size()),
              test.read(from, FetchIsolation.HIGH_WATERMARK),
              "seed " + seed);
        }
        if (round == 0) {
          test.restart();
        } else {
          test.crash();
        }
      }
    }
  }

  @Test
  void readsStopAtHighWatermark() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(1, "a", "b");
      ByteBuf unreplicated = PartitionLogFixture.batch(1, "c");
      test.log.append(unreplicated, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT);
      unreplicated.release();
      assertEquals(List.of("0:a", "1:b"), test.read(0, FetchIsolation.HIGH_WATERMARK));
      assertEquals(List.of("0:a", "1:b", "2:c"), test.read(0, FetchIsolation.LOG_END));
      LogView view = test.log.view();
      assertNull(view.read(2, 1000, FetchIsolation.HIGH_WATERMARK, true).slice());
      assertNull(view.read(3, 1000, FetchIsolation.LOG_END, true).slice());
      assertEquals(
          ErrorCode.OFFSET_OUT_OF_RANGE, view.read(4, 1000, FetchIsolation.LOG_END, true).error());
      assertEquals(
          ErrorCode.OFFSET_OUT_OF_RANGE, view.read(-1, 1000, FetchIsolation.LOG_END, true).error());
    }
  }

  @Test
  void returnsBatchLargerThanMaxBytesOnlyIfCallerRequiresOneBatch() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(1, "x".repeat(500));
      test.appendValues(1, "y".repeat(700));
      test.appendValues(1, "z");
      for (long offset = 0; offset < 3; offset++) {
        LogSegmentSlice whole =
            test.log.view().read(offset, 10, FetchIsolation.LOG_END, true).slice();
        assertNotNull(whole);
        Records records =
            new Records().wrap(Unpooled.wrappedBuffer(PartitionLogFixture.bytes(whole)));
        assertTrue(records.next());
        assertEquals(offset, records.baseOffset());
        assertFalse(records.next());
        assertEquals(0, records.trailingBytes());
        assertNull(test.log.view().read(offset, 10, FetchIsolation.LOG_END, false).slice());
      }
      assertNull(test.log.view().read(0, 0, FetchIsolation.LOG_END, false).slice());
    }
  }

  @Test
  void recentRecordsAreAssumedToStayInPageCacheAfterSegmentRoll() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "16000000")) {
      String large = "x".repeat(900_000);
      for (int i = 0; i < 4; i++) {
        test.appendValues(1, large);
      }
      for (int round = 0; round < 2; round++) {
        assertFalse(isLikelyCached(test, 0), "round " + round);
        assertTrue(isLikelyCached(test, 3), "round " + round);
        test.log.roll(PartitionLogFixture.NOW);
      }
    }
  }

  @Test
  void nonBlockingReadSucceedsOnlyForRecentlyAppendedRecords() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "2000000")) {
      test.appendValues(1, "before");
      test.restart();
      assertFalse(readsWithoutBlocking(test, 0));
      // Each value is large enough to get its own index entry and to roll the segment occasionally.
      String large = "x".repeat(5000);
      for (int offset = 1; offset < 1000; offset++) {
        test.appendValues(1, large);
        assertTrue(readsWithoutBlocking(test, Math.max(1, offset - 300)), "at offset " + offset);
      }
      assertFalse(readsWithoutBlocking(test, 0));
    }
  }

  @Test
  void readerCanDetectThatLogWasTruncatedAfterReadBegan() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(1, "kept");
      LogView before = test.log.view();
      test.appendValues(1, "cut");
      assertFalse(before.isTruncatedSince());
      test.log.truncateTo(1, PartitionLogFixture.NOW);
      assertTrue(before.isTruncatedSince());
    }
  }

  private static boolean readsWithoutBlocking(PartitionLogFixture test, long offset) {
    LogReadResult read = test.log.view().read(offset, 1, FetchIsolation.LOG_END, true, false);
    if (read == null) {
      return false;
    }
    LogSegmentSlice slice = read.slice();
    assertNotNull(slice);
    assertEquals(offset, slice.batches(Long.MAX_VALUE).get(0).lastOffset());
    slice.release();
    return true;
  }

  private static boolean isLikelyCached(PartitionLogFixture test, long offset) {
    LogSegmentSlice slice =
        test.log.view().read(offset, 1000, FetchIsolation.LOG_END, true).slice();
    assertNotNull(slice);
    boolean cached = slice.isLikelyCached();
    slice.release();
    return cached;
  }

  @Test
  void recompressesWithTopicCodec() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "compression.type", "zstd")) {
      test.append(PartitionLogFixture.batch(Compression.GZIP, 1, "a", "b"));
      test.append(PartitionLogFixture.batch(Compression.NONE, 1, "c"));
      LogSegmentSlice slice = test.log.view().read(0, 1000, FetchIsolation.LOG_END, true).slice();
      assertNotNull(slice);
      Records records =
          new Records().wrap(Unpooled.wrappedBuffer(PartitionLogFixture.bytes(slice)));
      while (records.next()) {
        assertEquals(Compression.ZSTD, records.batch().compression());
      }
      assertEquals(List.of("0:a", "1:b", "2:c"), test.readAll());
    }
  }

  @Test
  void findsOffsetsByTimestamp() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "3000", "index.interval.bytes", "100")) {
      for (int i = 0; i < 200; i++) {
        test.appendValues(1000 + 10L * i, "a" + i, "b" + i);
      }
      for (int round = 0; round < 2; round++) {
        LogView view = test.log.view();
        for (int i = 0; i < 200; i++) {
          assertEquals(
              new TimestampAndOffset(1000 + 10L * i, 2L * i, 0),
              view.offsetForTimestamp(1000 + 10L * i));
          assertEquals(
              new TimestampAndOffset(1000 + 10L * i, 2L * i, 0),
              view.offsetForTimestamp(1000 + 10L * i - 9));
        }
        assertNull(view.offsetForTimestamp(1000 + 10L * 200));
        assertEquals(new TimestampAndOffset(2990, 398, 0), view.offsetOfMaxTimestamp());
        test.restart();
      }
    }
  }

  @Test
  void rejectsInvalidBatchesWithoutAppending() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            root, "max.message.bytes", "2000", "cleanup.policy", "compact")) {
      test.appendValues(1, "good");
      assertRejected(ErrorCode.CORRUPT_MESSAGE, test, flip(PartitionLogFixture.batch(1, "v"), 70));
      assertRejected(
          ErrorCode.MESSAGE_TOO_LARGE, test, PartitionLogFixture.batch(1, "x".repeat(2000)));
      ByteBuf nonZeroBaseOffset = PartitionLogFixture.batch(1, "v");
      new RecordBatch().wrap(nonZeroBaseOffset, 0).setBaseOffset(5);
      assertRejected(ErrorCode.INVALID_RECORD, test, nonZeroBaseOffset);
      ByteBuf twoBatches = PartitionLogFixture.batch(1, "v");
      ByteBuf second = PartitionLogFixture.batch(1, "w");
      twoBatches.writeBytes(second);
      second.release();
      assertRejected(ErrorCode.INVALID_RECORD, test, twoBatches);
      assertRejected(ErrorCode.INVALID_RECORD, test, Unpooled.directBuffer());
      assertRejected(
          ErrorCode.INVALID_RECORD,
          test,
          PartitionLogFixture.producerBatch(1, 0, 0, false, "no key"));
      ByteBuf control = Unpooled.directBuffer();
      new RecordBatchBuilder(control)
          .producer(1, (short) 0, -1, true)
          .marker(1, new ControlRecord(ControlRecord.Type.COMMIT, 0))
          .finish();
      assertRejected(ErrorCode.INVALID_RECORD, test, control);
      ByteBuf wrongCount = PartitionLogFixture.batch(1, "v", "w");
      wrongCount.setInt(57, 3);
      wrongCount.setInt(17, new RecordBatch().wrap(wrongCount, 0).computeCrc());
      assertRejected(ErrorCode.INVALID_RECORD, test, wrongCount);
      assertEquals(List.of("0:good"), test.readAll());
      assertEquals(1, test.log.logEndOffset());
    }
  }

  @Test
  void rejectedAppendReportsWhichRecordInBatchIsInvalid() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "message.timestamp.after.max.ms", "1000")) {
      ByteBuf buf = Unpooled.directBuffer();
      new RecordBatchBuilder(buf)
          .append(PartitionLogFixture.NOW, null, new byte[1])
          .append(PartitionLogFixture.NOW + 5000, null, new byte[1])
          .append(-1, null, new byte[1])
          .finish();
      LogAppendResult result = test.append(buf);
      assertEquals(ErrorCode.INVALID_TIMESTAMP, result.error());
      assertEquals(
          "One or more records have been rejected due to invalid timestamp", result.message());
      assertEquals(1, result.recordErrors().size());
      assertEquals(1, result.recordErrors().get(0).batchIndex());
    }
  }

  private static ByteBuf flip(ByteBuf buf, int index) {
    return buf.setByte(index, buf.getByte(index) ^ 1);
  }

  private static void assertRejected(ErrorCode error, PartitionLogFixture test, ByteBuf records) {
    LogAppendResult result = test.append(records);
    assertEquals(error, result.error(), () -> String.valueOf(result.message()));
    assertEquals(-1, result.firstOffset());
  }

  @Test
  void rollsAndDeletesSegmentsByTime() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            root, "segment.ms", "1000", "retention.ms", "5000", "retention.bytes", "-1")) {
      for (int i = 0; i < 10; i++) {
        test.appendValues(PartitionLogFixture.NOW + 2000L * i, "v" + i);
      }
      assertEquals(10, test.log.view().segmentCount());
      LogSegmentSlice retainedSlice =
          test.log.view().read(0, 1000, FetchIsolation.LOG_END, true).slice();
      assertNotNull(retainedSlice);
      assertEquals(7, test.log.applyRetention(PartitionLogFixture.NOW + 18_001));
      assertEquals(7, test.log.logStartOffset());
      assertEquals(List.of("7:v7", "8:v8", "9:v9"), test.readAll());
      assertTrue(test.files().contains("00000000000000000000.log.deleted"));
      test.deletions.deleteDue(PartitionLogFixture.NOW + 18_000 + 60_002);
      assertFalse(test.files().contains("00000000000000000000.log.deleted"));
      // The segment file has been deleted, but a read that started earlier still holds it open and
      // can read it.
      assertTrue(PartitionLogFixture.bytes(retainedSlice).length > 0);
      assertEquals(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          test.log.view().read(6, 1000, FetchIsolation.LOG_END, true).error());
      assertEquals(3, test.log.applyRetention(PartitionLogFixture.NOW + 1_000_000));
      assertEquals(10, test.log.logStartOffset());
      assertEquals(10, test.appendValues(PartitionLogFixture.NOW, "later"));
      test.restart();
      assertEquals(List.of("10:later"), test.readAll());
    }
  }

  @Test
  void readRacingWithSegmentDeletionReturnsRecordsOrOffsetOutOfRange() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            root, "segment.bytes", "1000", "index.interval.bytes", "50", "retention.ms", "1")) {
      for (int i = 0; i < 60; i++) {
        test.appendValues(1, "v" + i);
      }
      test.restart();
      LogView old = test.log.view();
      assertTrue(test.log.applyRetention(PartitionLogFixture.NOW) > 2);
      // Retention has renamed the segment's files for deletion. The read must either use a file
      // that is still open or fail with OFFSET_OUT_OF_RANGE. It must not recreate a file under the
      // old name.
      LogReadResult renamed = old.read(5, 100, FetchIsolation.LOG_END, true);
      LogSegmentSlice slice = renamed.slice();
      if (slice == null) {
        assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, renamed.error());
      } else {
        assertTrue(PartitionLogFixture.bytes(slice).length > 0);
      }
      test.deletions.deleteDue(Long.MAX_VALUE);
      assertEquals(
          ErrorCode.OFFSET_OUT_OF_RANGE, old.read(6, 100, FetchIsolation.LOG_END, true).error());
      assertNull(old.offsetForTimestamp(1));
      assertFalse(
          old.segmentOffsetsBefore(
                  PartitionLogFixture.NOW * 2, 100, FetchIsolation.LOG_END, PartitionLogFixture.NOW)
              .isEmpty());
      for (String name : test.files()) {
        assertFalse(name.startsWith("00000000000000000000."), name);
      }
    }
  }

  @Test
  void listOffsetsV0ReturnsBaseOffsetsOfSegmentsNotModifiedAfterTimestamp() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "1000")) {
      for (int i = 0; i < 3; i++) {
        test.appendValues(1, "x".repeat(700));
        test.appendValues(1, "y");
        Path segment = test.directory.resolve("%020d.log".formatted(2 * i));
        Files.setLastModifiedTime(segment, FileTime.fromMillis(1000L * (i + 1)));
      }
      LogView view = test.log.view();
      assertEquals(List.of(6L, 4L, 2L, 0L), segmentOffsets(view, -1, 10, FetchIsolation.LOG_END));
      assertEquals(List.of(6L, 4L), segmentOffsets(view, 9000, 2, FetchIsolation.LOG_END));
      assertEquals(List.of(4L, 2L, 0L), segmentOffsets(view, 8999, 10, FetchIsolation.LOG_END));
      assertEquals(List.of(2L, 0L), segmentOffsets(view, 2000, 10, FetchIsolation.LOG_END));
      assertEquals(List.of(), segmentOffsets(view, 999, 10, FetchIsolation.LOG_END));
      assertEquals(List.of(0L), segmentOffsets(view, -2, 10, FetchIsolation.LOG_END));
      assertEquals(List.of(), segmentOffsets(view, -1, 0, FetchIsolation.LOG_END));
    }
  }

  private static List<Long> segmentOffsets(
      LogView view, long timestamp, int maxCount, FetchIsolation isolation) {
    return view.segmentOffsetsBefore(timestamp, maxCount, isolation, 9000);
  }

  @Test
  void listOffsetsV0CapsReturnedOffsetsAtHighWatermark() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "1000")) {
      test.appendValues(1, "a");
      test.append(PartitionLogFixture.batch(1, "b"));
      ByteBuf later = PartitionLogFixture.batch(1, "x".repeat(900));
      test.log.append(later, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT);
      later.release();
      assertEquals(
          List.of(3L, 2L, 0L), segmentOffsets(test.log.view(), -1, 10, FetchIsolation.LOG_END));
      assertEquals(
          List.of(2L, 2L, 0L),
          segmentOffsets(test.log.view(), -1, 10, FetchIsolation.HIGH_WATERMARK));
    }
  }

  @Test
  void sizeRetentionKeepsAtLeastRetentionBytes() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "1000", "retention.bytes", "3000")) {
      for (int i = 0; i < 40; i++) {
        test.appendValues(PartitionLogFixture.NOW, "x".repeat(100));
      }
      assertTrue(test.log.applyRetention(PartitionLogFixture.NOW) > 0);
      assertTrue(test.log.view().sizeInBytes() >= 3000);
      assertTrue(test.log.view().sizeInBytes() < 4000);
    }
  }

  @Test
  void compactedLogIgnoresTimeAndSizeRetention() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(
            root,
            "segment.bytes",
            "1000",
            "retention.bytes",
            "1",
            "retention.ms",
            "1",
            "cleanup.policy",
            "compact")) {
      for (int i = 0; i < 40; i++) {
        test.appendValues(1, "x".repeat(100));
      }
      assertEquals(0, test.log.applyRetention(PartitionLogFixture.NOW));
      assertEquals(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          test.log.advanceLogStartOffset(41, PartitionLogFixture.NOW));
      assertEquals(ErrorCode.NONE, test.log.advanceLogStartOffset(20, PartitionLogFixture.NOW));
      assertEquals(20, test.log.logStartOffset());
      assertEquals(20, test.readAll().size());
    }
  }

  @Test
  void retentionDeletesOnlyBelowHighWatermark() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "1000", "retention.ms", "1")) {
      for (int i = 0; i < 40; i++) {
        ByteBuf batch = PartitionLogFixture.batch(1, "x".repeat(100));
        test.log.append(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT);
        batch.release();
      }
      assertEquals(0, test.log.applyRetention(PartitionLogFixture.NOW));
      test.log.updateHighWatermark(15);
      assertTrue(test.log.applyRetention(PartitionLogFixture.NOW) > 0);
      assertTrue(test.log.logStartOffset() <= 15);
    }
  }

  @Test
  void followerAppendPreservesLeadersOffsetsAndEpochsAndIgnoresPartialBatch() throws Exception {
    try (PartitionLogFixture leader =
            PartitionLogFixture.create(root.resolve("a"), "segment.bytes", "700");
        PartitionLogFixture follower =
            PartitionLogFixture.create(root.resolve("b"), "segment.bytes", "500")) {
      for (int i = 0; i < 20; i++) {
        leader.append(PartitionLogFixture.batch(1, "v" + i + "x".repeat(50)), i / 5);
      }
      while (follower.log.logEndOffset() < 20) {
        LogSegmentSlice slice =
            leader
                .log
                .view()
                .read(follower.log.logEndOffset(), 600, FetchIsolation.LOG_END, true)
                .slice();
        assertNotNull(slice);
        ByteBuf fetched = Unpooled.wrappedBuffer(PartitionLogFixture.bytes(slice));
        LogAppendResult result =
            follower.log.append(fetched, -1, PartitionLogFixture.NOW, AppendOrigin.REPLICATION);
        assertEquals(ErrorCode.NONE, result.error(), () -> String.valueOf(result.message()));
      }
      assertEquals(leader.readAll(), follower.readAll());
      assertEquals(new LeaderEpochFileCache.Entry(1, 10), follower.log.view().endOffsetForEpoch(1));
      assertEquals(
          leader.log.view().endOffsetForEpoch(3), follower.log.view().endOffsetForEpoch(3));
      assertEquals(2, follower.log.view().leaderEpochForOffset(14));
    }
  }

  @Test
  void emptyFollowerAcceptsBatchSpanningLeaderLogStartOffset() throws Exception {
    try (PartitionLogFixture leader = PartitionLogFixture.create(root.resolve("a"));
        PartitionLogFixture follower = PartitionLogFixture.create(root.resolve("b"))) {
      leader.appendValues(PartitionLogFixture.NOW, "a", "b", "c");
      leader.appendValues(PartitionLogFixture.NOW, "d", "e", "f");
      assertEquals(ErrorCode.NONE, leader.log.advanceLogStartOffset(4, PartitionLogFixture.NOW));
      follower.log.truncateFullyAndStartAt(4, PartitionLogFixture.NOW);
      LogSegmentSlice slice = leader.log.view().read(4, 1000, FetchIsolation.LOG_END, true).slice();
      assertNotNull(slice);
      ByteBuf fetched = Unpooled.wrappedBuffer(PartitionLogFixture.bytes(slice));
      LogAppendResult result =
          follower.log.append(fetched, -1, PartitionLogFixture.NOW, AppendOrigin.REPLICATION);
      assertEquals(ErrorCode.NONE, result.error(), () -> String.valueOf(result.message()));
      follower.log.updateHighWatermark(6);
      assertEquals(ErrorCode.NONE, follower.log.advanceLogStartOffset(4, PartitionLogFixture.NOW));
      follower.restart();
      assertEquals(List.of("4:e", "5:f"), follower.readAll());

      LogAppendResult again =
          follower.log.append(fetched, -1, PartitionLogFixture.NOW, AppendOrigin.REPLICATION);
      assertEquals(
          ErrorCode.CORRUPT_MESSAGE,
          again.error(),
          "only an empty log accepts a batch that starts below its end offset");
    }
  }

  @Test
  void newLeaderDetectsThatHighWatermarkIsBelowItsEpochStartOffset() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW, "a", "b"), 1);
      // Leave the high watermark behind the log end, as on a follower that is about to become
      // leader.
      test.log.updateHighWatermark(1);
      test.log.becomeLeader(2);
      assertTrue(test.log.view().isHighWatermarkBehindEpochStart());
      test.log.updateHighWatermark(2);
      assertFalse(test.log.view().isHighWatermarkBehindEpochStart());
    }
  }

  @Test
  void truncationInsideBatchRemovesWholeBatch() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(PartitionLogFixture.NOW, "a");
      test.appendValues(PartitionLogFixture.NOW, "b", "c", "d");
      test.log.truncateTo(3, PartitionLogFixture.NOW);
      assertEquals(1, test.log.logEndOffset());
    }
  }

  @Test
  void appendsContinueAfterTruncation() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "500", "index.interval.bytes", "50")) {
      for (int i = 0; i < 40; i++) {
        test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW + i, "v" + i), i / 10);
      }
      for (long truncationOffset : new long[] {37, 20, 19, 3}) {
        test.log.truncateTo(truncationOffset, PartitionLogFixture.NOW);
        assertEquals(truncationOffset, test.log.logEndOffset());
        assertEquals(truncationOffset, test.readAll().size());
        assertEquals((int) ((truncationOffset - 1) / 10), test.log.view().latestLeaderEpoch());
        assertNull(test.log.view().offsetForTimestamp(PartitionLogFixture.NOW + truncationOffset));
      }
      assertEquals(3, test.appendValues(PartitionLogFixture.NOW, "again"));
      test.crash();
      assertEquals(List.of("0:v0", "1:v1", "2:v2", "3:again"), test.readAll());
      test.log.truncateFullyAndStartAt(1000, PartitionLogFixture.NOW);
      assertEquals(1000, test.appendValues(PartitionLogFixture.NOW, "far"));
      test.restart();
      assertEquals(List.of("1000:far"), test.readAll());
    }
  }

  @Test
  void indexFilesAreTrimmedAndCompleteAfterClose() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "2000", "index.interval.bytes", "100")) {
      for (int i = 0; i < 60; i++) {
        test.appendValues(PartitionLogFixture.NOW + i, "v" + i);
      }
      test.restart();
      assertTrue(Files.size(test.directory.resolve("00000000000000000000.index")) % 8 == 0);
      assertTrue(Files.size(test.directory.resolve("00000000000000000000.index")) > 0);
      assertTrue(Files.size(test.directory.resolve("00000000000000000000.timeindex")) % 12 == 0);
      assertTrue(test.files().contains("00000000000000000060.snapshot"), () -> list(test));
    }
  }

  private static String list(PartitionLogFixture test) {
    try {
      return test.files().toString();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
