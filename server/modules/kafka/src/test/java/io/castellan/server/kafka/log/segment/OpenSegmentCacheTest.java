package io.castellan.server.kafka.log.segment;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.SegmentFlushTask;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenSegmentCacheTest {
  private static final int MAX_OPEN = 3;

  private final Path root;

  /** The tasks queued for the lane, which the test thread runs. */
  private final ConcurrentLinkedQueue<Runnable> lane = new ConcurrentLinkedQueue<>();

  private final OpenSegmentCache openFiles = new OpenSegmentCache(MAX_OPEN, lane::add);

  OpenSegmentCacheTest(@TempDir Path root) {
    this.root = root;
  }

  private void runLane() {
    for (Runnable task = lane.poll(); task != null; task = lane.poll()) {
      task.run();
    }
  }

  private static List<String> fill(PartitionLogFixture test, int count) {
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String value = "value " + i + "x".repeat(50);
      expected.add(test.appendValues(PartitionLogFixture.NOW + i, value) + ":" + value);
    }
    return expected;
  }

  @Test
  void backgroundFsyncStopsIfRetentionDeletesItsSegment() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "300", "retention.ms", "1000")) {
      for (int i = 0; i < 5; i++) {
        test.appendValues(PartitionLogFixture.NOW, "x".repeat(200));
      }
      test.crash(); // Reopen the log, so that its segment files start out closed.
      SegmentFlushTask task = test.log.pendingFlush();
      assertNotNull(task);
      test.log.applyRetention(PartitionLogFixture.NOW + 1_000_000);
      test.deletions.deleteDue(Long.MAX_VALUE);
      task.run();
      assertFalse(task.isDone());
      test.log.onFlushed(task);
      assertEquals(0, test.log.recoveryPoint());
    }
  }

  @Test
  void flushFinishingAfterTruncationDoesNotAdvanceRecoveryPoint() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "300")) {
      for (int i = 0; i < 5; i++) {
        test.appendValues(PartitionLogFixture.NOW, "x".repeat(200));
      }
      SegmentFlushTask task = test.log.pendingFlush();
      assertNotNull(task);
      task.run();
      test.log.truncateTo(2, PartitionLogFixture.NOW);
      for (int i = 0; i < 5; i++) {
        test.appendValues(PartitionLogFixture.NOW, "y".repeat(200));
      }
      test.log.onFlushed(task);
      assertEquals(2, test.log.recoveryPoint());
    }
  }

  @Test
  void opensFilesLazilyAndStaysWithinLimit() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "1000", "index.interval.bytes", "100")) {
      List<String> expected = fill(test, 100);
      test.restart();
      test.log.setOpenSegmentCache(openFiles);
      assertEquals(0, openFiles.count(), "loading a log must leave no segment open");
      assertTrue(test.log.view().segmentCount() > 3 * MAX_OPEN);
      for (int i = 0; i < 3; i++) {
        assertEquals(expected, test.readAll());
        runLane();
        assertEquals(MAX_OPEN, openFiles.count());
        assertEquals(42, offsetAt(test, PartitionLogFixture.NOW + 42));
        expected.add(test.appendValues(PartitionLogFixture.NOW, "more") + ":more");
      }
      test.log.close();
      assertEquals(0, openFiles.count());
      test.crash();
      assertEquals(expected, test.readAll());
    }
  }

  @Test
  void closesFilesOnceTheirReadersAreDone() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "300")) {
      fill(test, 30);
      List<LogSegment> read = List.of(test.log.view().segments());
      read.forEach(LogSegment::retain);
      test.log.setOpenSegmentCache(openFiles);
      runLane();
      assertTrue(openFiles.count() > 2 * MAX_OPEN);

      read.forEach(LogSegment::release);
      runLane();

      assertEquals(MAX_OPEN, openFiles.count());
    }
  }

  @Test
  void deletedSegmentStaysOpenForLastReader() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "300", "retention.ms", "1000")) {
      test.appendValues(PartitionLogFixture.NOW, "old".repeat(70));
      assertTrue(test.log.view().segments()[0].closeFiles());
      test.log.setOpenSegmentCache(openFiles);
      LogSegmentSlice slice =
          requireNonNull(test.log.view().read(0, 1000, FetchIsolation.LOG_END, true).slice());
      long later = PartitionLogFixture.NOW + 1_000_000;
      for (int i = 0; i < 3 * MAX_OPEN; i++) {
        test.appendValues(later, "new".repeat(70));
      }
      test.log.applyRetention(later);
      test.deletions.deleteDue(Long.MAX_VALUE);
      assertFalse(Files.exists(slice.path()));

      runLane();

      assertEquals(slice.sizeInBytes(), slice.channel().size());
      slice.release();
      test.log.close();
      assertEquals(0, openFiles.count());
      test.crash();
    }
  }

  private static long offsetAt(PartitionLogFixture test, long timestamp) {
    TimestampAndOffset found = test.log.view().offsetForTimestamp(timestamp);
    return found == null ? -1 : found.offset();
  }

  @Test
  void neverClosesFileDuringConcurrentRead() throws Exception {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(root, "segment.bytes", "1000", "index.interval.bytes", "100")) {
      List<String> expected = fill(test, 60);
      test.log.setOpenSegmentCache(openFiles);
      AtomicReference<Throwable> failure = new AtomicReference<>();
      Thread reader =
          new Thread(() -> {
            try {
              for (int i = 0; i < 200; i++) {
                assertEquals(expected, test.readAll().subList(0, expected.size()));
                assertEquals(7, offsetAt(test, PartitionLogFixture.NOW + 7));
              }
            } catch (Throwable e) {
              failure.set(e);
            }
          });
      reader.start();
      int appended = 0;
      while (reader.isAlive()) {
        runLane();
        if (appended++ < 200) {
          test.appendValues(PartitionLogFixture.NOW, "more");
        }
      }
      reader.join();
      assertNull(failure.get(), () -> String.valueOf(failure.get()));
    }
  }

  @Test
  void defaultLimitFollowsTheOpenFileLimitAndTheHeap() {
    assertEquals(170, OpenSegmentCache.maxOpenSegments(1024, 1L << 30));
    assertEquals(174_762, OpenSegmentCache.maxOpenSegments(1 << 20, 8L << 30));
    assertEquals(21_845, OpenSegmentCache.maxOpenSegments(1 << 20, 256L << 20));
  }
}
