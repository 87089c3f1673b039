package io.castellan.server.kafka.log.cleaner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.CompactedSegmentSwap;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCompactionPassTest {
  private static final LogCleanerBuffers.Limits LIMITS =
      new LogCleanerBuffers.Limits(1 << 20, 0.9, 1000);
  private static final long DAY_MS = 86_400_000;

  private final Path root;
  private final LogCleanerBuffers resources =
      new LogCleanerBuffers(LIMITS, bytes -> {}, () -> false);
  private long nowMs = PartitionLogFixture.NOW;

  LogCompactionPassTest(@TempDir Path root) {
    this.root = root;
  }

  private PartitionLogFixture create(String... extraOverrides) throws Exception {
    List<String> overrides =
        new ArrayList<>(List.of("cleanup.policy", "compact", "segment.bytes", "1000"));
    overrides.addAll(List.of(extraOverrides));
    return PartitionLogFixture.create(root, overrides.toArray(new String[0]));
  }

  static ByteBuf keyed(Compression codec, @Nullable String... keysAndValues) {
    ByteBuf buf = Unpooled.directBuffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(buf).compression(codec);
    for (int i = 0; i < keysAndValues.length; i += 2) {
      builder.append(PartitionLogFixture.NOW, bytes(keysAndValues[i]), bytes(keysAndValues[i + 1]));
    }
    builder.finish();
    return buf;
  }

  private static byte @Nullable [] bytes(@Nullable String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  private static void put(PartitionLogFixture test, @Nullable String... keysAndValues) {
    LogAppendResult result = test.append(keyed(Compression.NONE, keysAndValues));
    assertEquals(ErrorCode.NONE, result.error(), () -> "append was rejected: " + result.message());
  }

  private void produce(
      PartitionLogFixture test, long producer, int sequence, String key, String value) {
    ByteBuf buf = Unpooled.directBuffer();
    new RecordBatchBuilder(buf)
        .producer(producer, (short) 0, sequence, true)
        .append(PartitionLogFixture.NOW, bytes(key), bytes(value))
        .finish();
    assertEquals(ErrorCode.NONE, test.append(buf).error());
  }

  private static void appendMarker(
      PartitionLogFixture test, long producer, ControlRecord.Type type) {
    ByteBuf buf = Unpooled.directBuffer();
    new RecordBatchBuilder(buf)
        .producer(producer, (short) 0, -1, true)
        .marker(PartitionLogFixture.NOW, new ControlRecord(type, 0))
        .finish();
    assertEquals(
        ErrorCode.NONE,
        test.log.append(buf, 0, PartitionLogFixture.NOW, AppendOrigin.COORDINATOR).error());
    test.log.updateHighWatermark(test.log.logEndOffset());
    buf.release();
  }

  /**
   * Runs one compaction pass, as the log cleaner does, and returns the number of segment groups
   * that were replaced by a compacted segment.
   */
  private int compact(PartitionLogFixture test) {
    CleanableRange range = CleanableRange.of(test.log.view(), test.config, nowMs);
    int replaced = 0;
    try (LogCompactionPass compaction =
        LogCompactionPass.begin(test.log, test.config, range, resources, nowMs)) {
      while (compaction.hasNext()) {
        assertTrue(test.log.replaceSegments(compaction.cleanNext(test.log.lastRecords()), nowMs));
        replaced++;
      }
      test.log.onCleaned(compaction);
    }
    return replaced;
  }

  @Test
  void retainsLatestRecordOfEachKeyAtItsOriginalOffset() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    try (PartitionLogFixture test = create()) {
      Map<String, String> last = new HashMap<>();
      List<Compression> codecs = List.of(Compression.values());
      long offset = 0;
      for (int i = 0; i < 300; i++) {
        String key = "k" + random.nextInt(20);
        String value = "v" + i;
        Compression codec = codecs.get(random.nextInt(codecs.size()));
        test.append(keyed(codec, key, value, "same", "s" + i));
        last.put(key, offset + ":" + value);
        last.put("same", (offset + 1) + ":s" + i);
        offset += 2;
      }
      test.log.roll(nowMs);
      assertTrue(compact(test) > 0);
      assertEquals(
          last.values().stream().sorted(LogCompactionPassTest::byOffset).toList(),
          test.readAll(),
          "seed " + seed);
      assertEquals(600, test.log.logEndOffset());
      List<String> before = test.readAll();
      test.restart();
      assertEquals(before, test.readAll());
      test.crash();
      assertEquals(before, test.readAll());
      assertEquals(600, test.log.logEndOffset());
    } finally {
      resources.close();
    }
  }

  @Test
  void compactionAbortsIfSegmentBeingCompactedIsDeleted() throws Exception {
    try (PartitionLogFixture test = create()) {
      for (int i = 0; i < 10; i++) {
        put(test, "k" + i, "x".repeat(600));
      }
      test.restart();
      OpenSegmentCache openFiles = new OpenSegmentCache(3, Runnable::run);
      test.log.setOpenSegmentCache(openFiles);
      CleanableRange range = CleanableRange.of(test.log.view(), test.config, nowMs);
      try (LogCompactionPass compaction =
          LogCompactionPass.begin(test.log, test.config, range, resources, nowMs)) {
        assertEquals(3, openFiles.count());
        CompactedSegmentSwap cleaned = compaction.cleanNext(test.log.lastRecords());
        assertTrue(test.log.replaceSegments(cleaned, nowMs));
        test.log.advanceLogStartOffset(5, nowMs);
        test.deletions.deleteDue(Long.MAX_VALUE);
        assertFalse(
            cleaned.sources().get(0).retain(),
            "the replaced segment is closed, which frees its disk space");
        assertThrows(
            LogCleaningAbortedException.class, () -> compaction.cleanNext(test.log.lastRecords()));
      }
      assertEquals(5, test.readAll().size());
      assertTrue(test.files().stream().noneMatch(name -> name.contains(SegmentFiles.CLEANED)));
    } finally {
      resources.close();
    }
  }

  @Test
  void failsCompactionOnRecordTooLargeForHeap() throws Exception {
    try (PartitionLogFixture test = create("segment.bytes", "1000000")) {
      ByteBuf bomb = Unpooled.directBuffer();
      new RecordBatchBuilder(bomb)
          .compression(Compression.ZSTD)
          .append(
              PartitionLogFixture.NOW,
              bytes("a"),
              new byte[(int) (Runtime.getRuntime().maxMemory() / 7)])
          .finish();
      assertEquals(ErrorCode.NONE, test.append(bomb).error());
      test.log.roll(nowMs);
      String message = assertThrows(StorageException.class, () -> compact(test)).toString();
      assertTrue(
          message.contains("00000000000000000000.log") && message.contains("record length"),
          message);
      put(test, "a", "the log is served on");
    }
  }

  private static int byOffset(String a, String b) {
    return Long.compare(
        Long.parseLong(a.substring(0, a.indexOf(':'))),
        Long.parseLong(b.substring(0, b.indexOf(':'))));
  }

  @Test
  void skipsActiveSegmentAndRecordsWithinMinCompactionLag() throws Exception {
    try (PartitionLogFixture test = create("min.compaction.lag.ms", "1000")) {
      put(test, "a", "1", "a", "2");
      test.log.roll(nowMs);
      put(test, "a", "3");
      nowMs = PartitionLogFixture.NOW + 999;
      assertFalse(
          CleanableRange.of(test.log.view(), test.config, nowMs).needsCleaning(test.config));
      nowMs = PartitionLogFixture.NOW + 1000;
      assertTrue(CleanableRange.of(test.log.view(), test.config, nowMs).needsCleaning(test.config));
      compact(test);
      assertEquals(List.of("1:2", "2:3"), test.readAll());
      assertFalse(
          CleanableRange.of(test.log.view(), test.config, nowMs).needsCleaning(test.config));
    } finally {
      resources.close();
    }
  }

  @Test
  void emptySegmentsLeftByCompactionDoNotBlockSizeRetention() throws Exception {
    try (PartitionLogFixture test =
        create("cleanup.policy", "compact,delete", "retention.bytes", "3000")) {
      for (int i = 0; i < 40; i++) {
        put(test, "same", "x".repeat(100));
      }
      test.log.roll(nowMs);
      compact(test);
      assertEquals(0, test.log.view().segments()[0].sizeInBytes());
      for (int i = 0; i < 40; i++) {
        put(test, "k" + i, "x".repeat(100));
      }
      assertTrue(test.log.applyRetention(nowMs) > 0);
      assertTrue(test.log.view().sizeInBytes() >= 3000);
      assertTrue(test.log.view().sizeInBytes() < 4000);
    } finally {
      resources.close();
    }
  }

  @Test
  void maxCompactionLagTriggersCleaningRegardlessOfDirtyRatio() throws Exception {
    try (PartitionLogFixture test =
        create("max.compaction.lag.ms", "5000", "min.cleanable.dirty.ratio", "1.0")) {
      put(test, "a", "1");
      test.log.roll(nowMs);
      assertFalse(
          CleanableRange.of(test.log.view(), test.config, nowMs + 5000).needsCleaning(test.config));
      assertTrue(
          CleanableRange.of(test.log.view(), test.config, nowMs + 5001).needsCleaning(test.config));
    } finally {
      resources.close();
    }
  }

  @Test
  void retainsTombstoneUntilDeleteHorizon() throws Exception {
    try (PartitionLogFixture test = create()) {
      put(test, "a", "1", "b", "2");
      put(test, "a", null);
      test.log.roll(nowMs);
      compact(test);
      assertEquals(List.of("1:2", "2:null"), test.readAll());
      nowMs += DAY_MS - 1;
      put(test, "c", "3");
      test.log.roll(nowMs);
      compact(test);
      assertEquals(List.of("1:2", "2:null", "3:3"), test.readAll());
      nowMs += 1;
      put(test, "d", "4");
      test.log.roll(nowMs);
      compact(test);
      assertEquals(List.of("1:2", "3:3", "4:4"), test.readAll());
    } finally {
      resources.close();
    }
  }

  @Test
  void removesAbortedRecordsAndLaterTheirMarkers() throws Exception {
    try (PartitionLogFixture test = create()) {
      produce(test, 7, 0, "a", "aborted");
      produce(test, 8, 0, "b", "committed");
      appendMarker(test, 7, ControlRecord.Type.ABORT);
      appendMarker(test, 8, ControlRecord.Type.COMMIT);
      produce(test, 7, 1, "c", "open");
      test.log.roll(nowMs);
      // The segment contains an open transaction, so it is not cleanable.
      assertFalse(
          CleanableRange.of(test.log.view(), test.config, nowMs).needsCleaning(test.config));
      appendMarker(test, 7, ControlRecord.Type.COMMIT);
      test.log.roll(nowMs);
      compact(test);
      assertEquals(List.of("1:committed", "4:open"), test.readAll());
      assertEquals(
          List.of(1L, 2L, 3L, 4L, 5L),
          baseOffsets(test),
          "transaction markers are retained until the delete horizon");
      assertEquals(
          1, abortedCount(test), "the retained abort marker keeps its transaction index entry");
      nowMs += DAY_MS;
      put(test, "z", "1");
      test.log.roll(nowMs);
      compact(test);
      test.log.roll(nowMs);
      assertEquals(List.of("1:committed", "4:open", "6:1"), test.readAll());
    } finally {
      resources.close();
    }
  }

  @Test
  void keepsTheLastBatchOfTheRangeEvenIfItIsEmpty() throws Exception {
    try (PartitionLogFixture test = create()) {
      produce(test, 7, 0, "a", "aborted");
      produce(test, 7, 1, "b", "aborted");
      test.log.roll(nowMs);
      produce(test, 7, 2, "c", "aborted");
      appendMarker(test, 7, ControlRecord.Type.ABORT);
      compact(test);
      assertEquals(List.of(1L, 2L, 3L), baseOffsets(test));
    } finally {
      resources.close();
    }
  }

  private static int abortedCount(PartitionLogFixture test) {
    LogReadResult read = test.log.view().read(0, 1 << 20, FetchIsolation.TXN_COMMITTED, true);
    LogSegmentSlice slice = read.slice();
    assertNotNull(slice);
    int count = slice.abortedTxns(0).size();
    slice.release();
    return count;
  }

  private static List<Long> baseOffsets(PartitionLogFixture test) throws Exception {
    List<Long> bases = new ArrayList<>();
    for (LogSegment segment : test.log.view().segments()) {
      SegmentBatchHeaderCursor cursor = segment.cursor(0, segment.sizeInBytes());
      while (cursor.next()) {
        bases.add(cursor.baseOffset());
      }
    }
    return bases;
  }

  @Test
  void preservesProducerSequenceWhenAllItsRecordsAreCompactedAway() throws Exception {
    try (PartitionLogFixture test = create()) {
      ByteBuf first = Unpooled.directBuffer();
      new RecordBatchBuilder(first)
          .producer(5, (short) 0, 0, false)
          .append(PartitionLogFixture.NOW, bytes("a"), bytes("1"))
          .append(PartitionLogFixture.NOW, bytes("a"), bytes("2"))
          .finish();
      test.append(first.retain());
      put(test, "a", "3");
      test.log.roll(nowMs);
      compact(test);
      assertEquals(List.of("2:3"), test.readAll());
      test.log.close();
      ProducerStateSnapshotFile.list(test.directory)
          .values()
          .forEach(ProducerStateSnapshotFile::delete);
      test.crash();
      LogAppendResult again = test.append(first);
      assertTrue(again.duplicate());
      assertEquals(0, again.firstOffset());
    } finally {
      resources.close();
    }
  }

  @Test
  void nextPassResumesWhereOffsetMapFilledUp() throws Exception {
    LogCleanerBuffers small =
        new LogCleanerBuffers(
            new LogCleanerBuffers.Limits(10 * OffsetMap.ENTRY_BYTES, 0.9, 1000),
            n -> {},
            () -> false);
    try (PartitionLogFixture test = create("segment.bytes", "400")) {
      for (int i = 0; i < 40; i++) {
        put(test, "old", "x" + i, "k" + i, "v" + i);
      }
      test.log.roll(nowMs);
      int passes = 0;
      CleanableRange range = CleanableRange.of(test.log.view(), test.config, nowMs);
      while (range.dirtyBytes() > 0) {
        try (LogCompactionPass compaction =
            LogCompactionPass.begin(test.log, test.config, range, small, nowMs)) {
          while (compaction.hasNext()) {
            test.log.replaceSegments(compaction.cleanNext(test.log.lastRecords()), nowMs);
          }
          assertTrue(
              compaction.endOffset() > range.firstDirtyOffset(),
              "each pass must advance the first dirty offset");
          test.log.onCleaned(compaction);
        }
        range = CleanableRange.of(test.log.view(), test.config, nowMs);
        passes++;
      }
      assertTrue(passes > 3, "passes: " + passes);
      assertEquals(41, test.readAll().size());
      assertTrue(test.readAll().contains("78:x39"));
    } finally {
      small.close();
    }
  }

  @Test
  void discardsCompactionIfLogWasTruncatedMeanwhile() throws Exception {
    try (PartitionLogFixture test = create()) {
      put(test, "a", "1");
      put(test, "a", "2");
      test.log.roll(nowMs);
      put(test, "b", "1");
      CleanableRange range = CleanableRange.of(test.log.view(), test.config, nowMs);
      try (LogCompactionPass compaction =
          LogCompactionPass.begin(test.log, test.config, range, resources, nowMs)) {
        CompactedSegmentSwap cleaned = compaction.cleanNext(test.log.lastRecords());
        test.log.truncateTo(1, nowMs);
        put(test, "c", "1");
        test.log.roll(nowMs);
        assertFalse(
            test.log.replaceSegments(cleaned, nowMs),
            "the source segment was truncated during the compaction");
        cleaned.discard();
        assertFalse(test.log.onCleaned(compaction));
      }
      assertEquals(List.of("0:1", "1:1"), test.readAll());
      CleanableRange stale = range;
      assertThrows(
          LogCleaningAbortedException.class,
          () -> LogCompactionPass.begin(test.log, test.config, stale, resources, nowMs));
    } finally {
      resources.close();
    }
  }

  @Test
  void discardsCompactionIfSourceSegmentWasDeletedMeanwhile() throws Exception {
    try (PartitionLogFixture test =
        create("cleanup.policy", "compact,delete", "retention.ms", "1000")) {
      put(test, "a", "1", "a", "2");
      test.log.roll(nowMs);
      put(test, "b", "3");
      CleanableRange range = CleanableRange.of(test.log.view(), test.config, nowMs);
      try (LogCompactionPass compaction =
          LogCompactionPass.begin(test.log, test.config, range, resources, nowMs)) {
        CompactedSegmentSwap cleaned = compaction.cleanNext(test.log.lastRecords());
        test.log.advanceLogStartOffset(2, nowMs);
        assertFalse(test.log.replaceSegments(cleaned, nowMs));
        cleaned.discard();
      }
      assertEquals(List.of("2:3"), test.readAll());
      assertTrue(test.files().stream().noneMatch(name -> name.contains(SegmentFiles.CLEANED)));
    } finally {
      resources.close();
    }
  }

  @Test
  void crashDuringSegmentSwapLosesAndDuplicatesNoRecords() throws Exception {
    for (int completedRenames = 0; completedRenames <= 8; completedRenames++) {
      Path runDirectory = Files.createDirectory(root.resolve("died-" + completedRenames));
      List<String> overrides = List.of("cleanup.policy", "compact", "segment.bytes", "200");
      try (PartitionLogFixture test =
          PartitionLogFixture.create(runDirectory, overrides.toArray(new String[0]))) {
        for (int i = 0; i < 6; i++) {
          put(test, "a", "a" + i, "k" + i, "v" + i);
        }
        test.log.roll(nowMs);
        put(test, "z", "last");
        List<String> compacted = new ArrayList<>(test.readAll());
        compacted.removeIf(record -> record.contains(":a") && !record.endsWith(":a5"));
        CleanableRange range = CleanableRange.of(test.log.view(), test.config, nowMs);
        List<String> before = test.readAll();
        try (LogCompactionPass compaction =
            LogCompactionPass.begin(
                test.log,
                PartitionLogFixture.config("segment.bytes", "1000000"),
                range,
                resources,
                nowMs)) {
          CompactedSegmentSwap cleaned = compaction.cleanNext(test.log.lastRecords());
          assertEquals(8, renames(cleaned).size());
          renames(cleaned).subList(0, completedRenames).forEach(Runnable::run);
          cleaned.segment().release();
        }
        test.crash();
        assertEquals(
            completedRenames == 0 ? before : compacted,
            test.readAll(),
            "crashed after rename " + completedRenames);
        assertTrue(
            test.files().stream().noneMatch(name -> name.matches(".*(cleaned|swap|deleted)")),
            () -> "temporary files remain after recovery");
        test.appendValues(PartitionLogFixture.NOW, "goes on");
      }
    }
    resources.close();
  }

  /** Returns the file operations of a segment swap, in order. */
  private static List<Runnable> renames(CompactedSegmentSwap cleaned) {
    List<Runnable> renames = new ArrayList<>();
    renames.add(() -> cleaned.segment().renameTo(SegmentFiles.SWAP));
    for (LogSegment source : cleaned.sources()) {
      renames.add(() -> SegmentFiles.rename(source.path(), Path.of(source.path() + ".deleted")));
      renames.add(() -> source.deleteFiles());
    }
    renames.add(() -> cleaned.segment().renameTo(""));
    return renames;
  }

  @Test
  void readStartedBeforeCompactionContinuesInCompactedSegment() throws Exception {
    try (PartitionLogFixture test = create("file.delete.delay.ms", "0")) {
      put(test, "a", "1", "a", "2");
      test.log.roll(nowMs);
      LogView old = test.log.view();
      compact(test);
      test.deletions.deleteDue(nowMs);
      LogReadResult read = old.read(0, 1000, FetchIsolation.LOG_END, true);
      assertEquals(ErrorCode.NONE, read.error());
      LogSegmentSlice slice = read.slice();
      assertNotNull(slice);
      slice.release();
      TimestampAndOffset found = old.offsetForTimestamp(PartitionLogFixture.NOW);
      assertNotNull(found);
      assertEquals(1, found.offset());
    } finally {
      resources.close();
    }
  }

  @Test
  void compactsLegacyMessageSetsWithoutUpConverting() throws Exception {
    Path directory =
        Files.createDirectories(root.resolve(PartitionLogFixture.PARTITION.toString()));
    ByteArrayOutputStream segment = new ByteArrayOutputStream();
    List<String> expected = new ArrayList<>();
    long offset = 0;
    for (int magic = 0; magic <= 1; magic++) {
      for (CompressionType type : List.of(CompressionType.NONE, CompressionType.GZIP)) {
        MemoryRecords records =
            MemoryRecords.withRecords(
                (byte) magic,
                offset,
                org.apache.kafka.common.compress.Compression.of(type).build(),
                TimestampType.CREATE_TIME,
                new SimpleRecord(PartitionLogFixture.NOW, bytes("same"), bytes("old")),
                new SimpleRecord(PartitionLogFixture.NOW, bytes("k" + offset), bytes("v")),
                new SimpleRecord(PartitionLogFixture.NOW, bytes("same"), bytes("new")));
        byte[] bytes = new byte[records.sizeInBytes()];
        records.buffer().duplicate().get(bytes);
        segment.write(bytes);
        expected.add(magic + " " + (offset + 1) + " k" + offset);
        offset += 3;
      }
    }
    expected.add("1 " + (offset - 1) + " same");
    Files.write(directory.resolve("00000000000000000000.log"), segment.toByteArray());
    try (PartitionLogFixture test = create()) {
      test.log.updateHighWatermark(offset);
      test.log.roll(nowMs);
      compact(test);
      List<String> remaining = new ArrayList<>();
      Path first = directory.resolve("00000000000000000000.log");
      try (FileRecords records = FileRecords.open(first.toFile())) {
        for (RecordBatch batch : records.batches()) {
          batch.ensureValid();
          for (org.apache.kafka.common.record.internal.Record record : batch) {
            byte[] key = new byte[record.keySize()];
            record.key().get(key);
            remaining.add(
                batch.magic()
                    + " "
                    + record.offset()
                    + " "
                    + new String(key, StandardCharsets.UTF_8));
          }
        }
      }
      assertEquals(expected, remaining);
    } finally {
      resources.close();
    }
  }

  @Test
  void abortedCompactionLeavesNoFiles() throws Exception {
    try (PartitionLogFixture test = create()) {
      put(test, "a", "1", "a", "2");
      test.log.roll(nowMs);
      List<String> files = test.files();
      LogCleanerBuffers stopping = new LogCleanerBuffers(LIMITS, n -> {}, () -> true);
      CleanableRange range = CleanableRange.of(test.log.view(), test.config, nowMs);
      assertThrows(
          LogCleaningAbortedException.class,
          () -> LogCompactionPass.begin(test.log, test.config, range, stopping, nowMs));
      assertEquals(files, test.files());
      assertEquals(2, test.readAll().size());
    } finally {
      resources.close();
    }
  }
}
