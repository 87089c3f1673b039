package io.castellan.server.ops.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordAgeEstimatorTest {
  private static final long NOW_MS = 1_800_000_000_000L;

  @Test
  void estimatedRecordAgeIsAccurateToOnePercentOrOneSecond() {
    Random random = new Random(1);
    for (int trial = 0; trial < 2_000; trial++) {
      long maxAgeMs = (long) Math.pow(10, 1 + random.nextInt(12));
      long[] timestamps = random.longs(500, NOW_MS - maxAgeMs, NOW_MS).sorted().toArray();
      int offset = random.nextInt(timestamps.length);

      long ageMs = NOW_MS - timestamps[offset];
      long errorMs = Math.abs(Objects.requireNonNull(search(timestamps, offset)) - ageMs);
      assertTrue(errorMs <= Math.max(1_000, ageMs / 100), "age " + ageMs + ", error " + errorMs);
    }
  }

  @Test
  void recordWithFutureTimestampHasAgeZero() {
    assertEquals(0L, search(new long[] {NOW_MS + 5_000, NOW_MS + 9_000}, 1));
  }

  @Test
  void recordsWithoutTimestampsHaveNoEstimate() {
    assertNull(search(new long[] {-1, -1}, 1));
  }

  /**
   * Returns the estimated age of the record at {@code offset}, in a simulated log whose records
   * have the given timestamps.
   */
  private static @Nullable Long search(long[] timestamps, int offset) {
    RecordAgeEstimator search = new RecordAgeEstimator(offset, NOW_MS);
    for (int round = 0; !search.isDone(); round++) {
      assertTrue(round < RecordAgeEstimator.MAX_LOOKUPS);
      int found =
          IntStream.range(0, timestamps.length)
              .filter(i -> timestamps[i] >= search.nextTimestamp())
              .findFirst()
              .orElse(-1);
      search.accept(found, found < 0 ? -1 : timestamps[found]);
    }
    return search.ageMs();
  }
}
