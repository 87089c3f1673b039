package io.castellan.server.kafka.log;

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
class WarmthTest {
  private static final int MIB = 1 << 20;
  private static final int FILE_BYTES = 1024 * MIB;
  private static final long BELIEVED_MS = TimeUnit.NANOSECONDS.toMillis(Warmth.BELIEVED_NANOS);

  private final ManualClock clock = new ManualClock();
  private final Warmth warmth = new Warmth(clock::nanoTime);

  private void find(int mib) throws IOException {
    assertTrue(warmth.bring(mib * MIB, MIB, FILE_BYTES, (position, size) -> true));
  }

  private boolean has(int mib) {
    return warmth.has(mib * MIB, MIB, FILE_BYTES);
  }

  @Test
  void rangeUpToLookaheadCountsAsCached() throws IOException {
    assertFalse(has(0));
    find(0);
    assertTrue(has(0) && has(4));
    assertFalse(has(5));
  }

  @Test
  void cachedRangeExpires() throws IOException {
    find(0);
    clock.advanceMs(BELIEVED_MS - 1);
    assertTrue(has(0) && warmth.isBeingRead());
    clock.advanceMs(1);
    assertFalse(has(0) || warmth.isBeingRead());
  }

  @Test
  void kernelReadaheadDoesNotMakeColdFileCountAsCached() throws IOException {
    assertEquals(List.of(5L * MIB - 1, 9L * MIB - 1), seeksOfColdReader(8, FILE_BYTES));
  }

  @Test
  void lookaheadProbeStaysWithinFile() throws IOException {
    assertEquals(List.of(4L * MIB - 1), seeksOfColdReader(3, 4 * MIB));
  }

  private List<Long> seeksOfColdReader(int mibs, int fileBytes) throws IOException {
    List<Long> seeks = new ArrayList<>();
    for (int at = 0; at < mibs * MIB; at += MIB) {
      long readAhead = at + 2L * MIB;
      Warmth.Trial trial =
          (position, size) -> {
            boolean missing = position >= readAhead && position < fileBytes;
            if (missing) {
              seeks.add(position);
            }
            return !missing;
          };
      assertFalse(warmth.bring(at, MIB, fileBytes, trial), "at position " + at);
      assertFalse(
          warmth.has(at + MIB, MIB, fileBytes) || warmth.isBeingRead(), "after position " + at);
    }
    return seeks;
  }

  @Test
  void keepsSeparateCachedRangeForEachDistantReader() throws IOException {
    for (int reader = 0; reader < 8; reader++) {
      find(reader * 100);
    }
    for (int reader = 0; reader < 8; reader++) {
      assertTrue(has(reader * 100), "reader " + reader);
    }
  }

  @Test
  void sequentialReaderReplacesOnlyItsOwnRange() throws IOException {
    find(1000);
    for (int mib = 0; mib < 50; mib++) {
      find(mib);
    }
    assertTrue(has(1000) && has(49));
    assertFalse(has(0));
  }

  @Test
  void evictsLeastRecentlyProbedRange() throws IOException {
    for (int reader = 0; reader < 9; reader++) {
      find(reader * 100);
    }
    assertFalse(has(0));
    assertTrue(has(100) && has(800));
  }

  @Test
  void idleLogCountsOnlyLatestAppendsAsCached() {
    warmth.onAppend(0, 0);
    assertTrue(warmth.has(0, 100, 100));
    clock.advanceMs(BELIEVED_MS);
    assertFalse(warmth.has(0, 100, 100));
    warmth.onAppend(100, 1);
    assertTrue(warmth.has(100, 100, 200));
    assertFalse(warmth.has(0, 200, 200));
    assertEquals(100, warmth.startOfAppendsWith(1));
    assertEquals(Warmth.UNKNOWN, warmth.startOfAppendsWith(0));
  }

  @Test
  void slowAppendsCountOnlyRecentSecondsAsCached() {
    for (int second = 0; second < 300; second++) {
      warmth.onAppend(second, second);
      assertTrue(warmth.isJustWritten(Math.max(0, second - 10), second + 1), "at second " + second);
      assertFalse(
          second >= 60 && warmth.isJustWritten(second - 60, second + 1), "at second " + second);
      clock.advanceMs(1000);
    }
  }

  @Test
  void appendAfterTruncationCountsAsCached() {
    warmth.onAppend(1000, 10);
    warmth.onAppend(500, 5);
    assertTrue(warmth.isJustWritten(500, 600));
    assertEquals(500, warmth.startOfAppendsWith(10));
  }
}
