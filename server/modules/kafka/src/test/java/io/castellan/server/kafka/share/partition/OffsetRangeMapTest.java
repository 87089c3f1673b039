package io.castellan.server.kafka.share.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OffsetRangeMapTest {

  /**
   * Applies random changes and compares the result with a map that stores each offset separately.
   */
  @Test
  void randomUpdatesGiveSameResultAsPlainHashMap() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      OffsetRangeMap<Integer> rangeMap = new OffsetRangeMap<>();
      Map<Long, Integer> expected = new HashMap<>();
      for (int step = 0; step < 50; step++) {
        long first = random.nextInt(40);
        long last = first + random.nextInt(8);
        int value = random.nextInt(4);
        rangeMap.update(
            first,
            last,
            before -> value == 0 ? null : before == null ? value : Math.max(before, value));
        for (long offset = first; offset <= last; offset++) {
          if (value == 0) {
            expected.remove(offset);
          } else {
            expected.merge(offset, value, Math::max);
          }
        }
        if (random.nextInt(10) == 0) {
          rangeMap.removeBelow(first);
          expected.keySet().removeIf(offset -> offset < first);
        }
        assertEquals(ranges(expected), List.copyOf(rangeMap.all()), "seed " + seed);
      }
    }
  }

  private static List<OffsetRangeMap.Range<Integer>> ranges(Map<Long, Integer> expected) {
    List<OffsetRangeMap.Range<Integer>> ranges = new ArrayList<>();
    for (long offset = 0; offset < 50; offset++) {
      Integer value = expected.get(offset);
      OffsetRangeMap.Range<Integer> before =
          ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
      if (value != null
          && before != null
          && before.last() == offset - 1
          && before.value().equals(value)) {
        ranges.set(ranges.size() - 1, new OffsetRangeMap.Range<>(before.first(), offset, value));
      } else if (value != null) {
        ranges.add(new OffsetRangeMap.Range<>(offset, offset, value));
      }
    }
    return ranges;
  }
}
