package io.castellan.server.kafka.log.segment;

import static io.castellan.server.kafka.log.segment.PageCacheFixtures.assertWhileCached;
import static io.castellan.server.kafka.log.segment.PageCacheResidencyChecker.isResident;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the kernel's reports of which parts of a real file are in the page cache. */
class PageCacheResidencyCheckerTest {
  private static final int MIB = 1 << 20;
  private static final int FILE_BYTES = 8 * MIB;

  @TempDir Path dir;
  private Path file;

  @BeforeEach
  void writeFile() throws IOException {
    PageCacheFixtures.assumePageCacheControl(dir);
    file = Files.createDirectory(dir.resolve("t-0")).resolve("segment");
    Files.write(file, new byte[FILE_BYTES]);
  }

  @Test
  void rangeIsResidentOnlyIfAllOfItsPagesAre() throws Exception {
    assertWhileCached(isResident(file, 1, FILE_BYTES - 1), file, 0, FILE_BYTES);
    PageCacheFixtures.evict(file, 4 * MIB);
    assertWhileCached(isResident(file, 1, 4 * MIB - 1), file, 0, 4 * MIB);
    assertFalse(isResident(file, 1, 4 * MIB));
  }

  @Test
  void pageCacheQueryDoesNotLoadEvictedData() throws Exception {
    PageCacheFixtures.evict(file, 0);
    for (int i = 0; i < 100; i++) {
      assertFalse(isResident(file, 0, 1));
    }
  }

  @Test
  void pageCacheQueryLeavesFileUnmapped() throws IOException {
    assertWhileCached(isResident(file, 0, FILE_BYTES), file, 0, FILE_BYTES);
    assertFalse(Files.readString(Path.of("/proc/self/maps")).contains(file.toString()));
  }

  @Test
  void pageCacheQueryPastEndOfFileDoesNotExtendFile() throws IOException {
    Files.write(file, new byte[100]);
    assertFalse(isResident(file, 0, FILE_BYTES));
    assertEquals(100, Files.size(file));
  }

  @Test
  void sliceBeyondEndOfTruncatedSegmentIsNotCached() throws IOException {
    PageCacheEstimator estimator = new PageCacheEstimator(System::nanoTime);
    Files.write(file, new byte[0]);
    try (FileChannel channel = FileChannel.open(file)) {
      assertFalse(estimator.load(file, channel, MIB, 100, 0));
    }
    assertFalse(estimator.isCached(file, MIB, 100, 0));
  }

  @Test
  void deletedFileIsReportedAsNotInPageCache() throws IOException {
    Files.delete(file);
    assertFalse(isResident(file, 0, 1));
    assertFalse(Files.exists(file));
  }

  @Test
  void mincoreSelfTestDeletesItsTemporaryFile() throws IOException {
    assertTrue(PageCacheResidencyChecker.distinguishesHoleFromWrittenPage(dir));
    try (Stream<Path> files = Files.list(dir)) {
      assertEquals(List.of(dir.resolve("t-0")), files.toList());
    }
  }

  @Test
  void mincoreIsNotTrustedOnUnwritableFileSystem() {
    assertFalse(PageCacheResidencyChecker.isReliable(Path.of("/proc/self")));
  }

  @Test
  void detectsPageCacheEvictionAfterRememberedResultExpires() throws Exception {
    ManualClock clock = new ManualClock();
    PageCacheEstimator estimator = new PageCacheEstimator(clock::nanoTime);
    try (FileChannel channel = FileChannel.open(file)) {
      assertWhileCached(estimator.load(file, channel, 0, MIB, FILE_BYTES), file, 0, FILE_BYTES);
    }
    long ttlMs = TimeUnit.NANOSECONDS.toMillis(PageCacheEstimator.PROBE_TTL_NANOS);
    clock.advanceMs(ttlMs);
    assertWhileCached(estimator.isCached(file, 0, MIB, FILE_BYTES), file, 0, FILE_BYTES);
    PageCacheFixtures.evict(file, 0);
    clock.advanceMs(ttlMs);
    assertFalse(estimator.isCached(file, 0, MIB, FILE_BYTES));
  }

  @Test
  void readerThatQuicklyReachesEndOfCachedRangeGetsLongerRange() throws IOException {
    int fileBytes = 32 * MIB;
    Files.write(file, new byte[fileBytes]);
    PageCacheEstimator estimator = new PageCacheEstimator(new ManualClock()::nanoTime);
    try (FileChannel channel = FileChannel.open(file)) {
      estimator.load(file, channel, 0, MIB, fileBytes);
    }
    assertFalse(estimator.isKnownToBeCached(9 * MIB, MIB, fileBytes));

    estimator.isCached(file, 9 * MIB, MIB, fileBytes);

    assertWhileCached(estimator.isKnownToBeCached(31 * MIB, MIB, fileBytes), file, 0, fileBytes);
  }
}
