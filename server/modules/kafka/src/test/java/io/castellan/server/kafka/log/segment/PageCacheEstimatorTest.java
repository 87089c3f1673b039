package io.castellan.server.kafka.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the estimate of which parts of a segment are in the page cache. */
class PageCacheEstimatorTest {
  private static final int MIB = 1 << 20;
  private static final int FILE_BYTES = 1024 * MIB;
  private static final long APPEND_TTL_MS =
      TimeUnit.NANOSECONDS.toMillis(PageCacheEstimator.APPEND_TTL_NANOS);
  private static final long PROBE_TTL_MS =
      TimeUnit.NANOSECONDS.toMillis(PageCacheEstimator.PROBE_TTL_NANOS);

  private final ManualClock clock = new ManualClock();
  private final PageCacheEstimator estimator = new PageCacheEstimator(clock::nanoTime);

  private void probeAsCached(int mib) throws IOException {
    assertTrue(estimator.load(mib * MIB, MIB, FILE_BYTES, (position, size) -> true));
  }

  private boolean isCached(int mib) {
    return estimator.isKnownToBeCached(mib * MIB, MIB, FILE_BYTES);
  }

  @Test
  void readThatHitsPageCacheMarksNextFewMegabytesAsCached() throws IOException {
    assertFalse(isCached(0));
    probeAsCached(0);
    assertTrue(isCached(0) && isCached(4));
    assertFalse(isCached(5));
  }

  @Test
  void byteRangeIsNoLongerAssumedToBeInPageCacheAfterTimeout() throws IOException {
    probeAsCached(0);
    clock.advanceMs(PROBE_TTL_MS - 1);
    assertTrue(isCached(0) && estimator.isBeingRead());
    clock.advanceMs(1);
    assertFalse(isCached(0) || estimator.isBeingRead());
  }

  @Test
  void kernelReadaheadDoesNotMakeColdFileCountAsCached() throws IOException {
    assertEquals(List.of(5L * MIB - 1, 9L * MIB - 1), seeksOfColdReader(8, FILE_BYTES));
  }

  @Test
  void pageCacheProbeNeverReadsPastEndOfFile() throws IOException {
    assertEquals(List.of(4L * MIB - 1), seeksOfColdReader(3, 4 * MIB));
  }

  private List<Long> seeksOfColdReader(int mibs, int fileBytes) throws IOException {
    List<Long> seeks = new ArrayList<>();
    for (int at = 0; at < mibs * MIB; at += MIB) {
      long readAhead = at + 2L * MIB;
      PageCacheEstimator.Probe probe =
          (position, size) -> {
            boolean missing = position >= readAhead && position < fileBytes;
            if (missing) {
              seeks.add(position);
            }
            return !missing;
          };
      assertFalse(estimator.load(at, MIB, fileBytes, probe), "at position " + at);
      assertFalse(
          estimator.isKnownToBeCached(at + MIB, MIB, fileBytes) || estimator.isBeingRead(),
          "after position " + at);
    }
    return seeks;
  }

  @Test
  void remembersSeparateCachedRangesForReadersFarApartInFile() throws IOException {
    for (int reader = 0; reader < 8; reader++) {
      probeAsCached(reader * 100);
    }
    for (int reader = 0; reader < 8; reader++) {
      assertTrue(isCached(reader * 100), "reader " + reader);
    }
  }

  @Test
  void scanByOneReaderDoesNotEvictCachedRangeOfAnother() throws IOException {
    probeAsCached(1000);
    for (int mib = 0; mib < 50; mib++) {
      probeAsCached(mib);
    }
    assertTrue(isCached(1000) && isCached(49));
    assertFalse(isCached(0));
  }

  @Test
  void forgetsOldestCachedByteRangeWhenTooManyAreTracked() throws IOException {
    for (int reader = 0; reader < 9; reader++) {
      probeAsCached(reader * 100);
    }
    assertFalse(isCached(0));
    assertTrue(isCached(100) && isCached(800));
  }

  @Test
  void afterIdlePeriodOnlyNewlyAppendedBytesCountAsInPageCache() {
    estimator.onAppend(0, 0);
    assertTrue(estimator.isKnownToBeCached(0, 100, 100));
    clock.advanceMs(APPEND_TTL_MS);
    assertFalse(estimator.isKnownToBeCached(0, 100, 100));
    estimator.onAppend(100, 1);
    assertTrue(estimator.isKnownToBeCached(100, 100, 200));
    assertFalse(estimator.isKnownToBeCached(0, 200, 200));
    assertEquals(100, estimator.recentAppendPosition(1));
    assertEquals(PageCacheEstimator.UNKNOWN, estimator.recentAppendPosition(0));
  }

  @Test
  void onlyRecentlyAppendedBytesAreAssumedToBeInPageCache() {
    for (int second = 0; second < 300; second++) {
      estimator.onAppend(second, second);
      assertTrue(
          estimator.isRecentlyWritten(Math.max(0, second - 10), second + 1), "at second " + second);
      assertFalse(
          second >= 60 && estimator.isRecentlyWritten(second - 60, second + 1),
          "at second " + second);
      clock.advanceMs(1000);
    }
  }

  @Test
  void bytesAppendedAfterTruncationCountAsInPageCache() {
    estimator.onAppend(1000, 10);
    estimator.onAppend(500, 5);
    assertTrue(estimator.isRecentlyWritten(500, 600));
    assertEquals(500, estimator.recentAppendPosition(10));
  }
}
