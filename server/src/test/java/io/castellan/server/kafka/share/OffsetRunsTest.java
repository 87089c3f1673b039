package io.castellan.server.kafka.share;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OffsetRunsTest {

  /**
   * Applies random changes and compares the result with a map that stores each offset separately.
   */
  @Test
  void matchesPerOffsetMapWithMinimalRanges() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      OffsetRuns<Integer> runs = new OffsetRuns<>();
      Map<Long, Integer> plain = new HashMap<>();
      for (int step = 0; step < 50; step++) {
        long first = random.nextInt(40);
        long last = first + random.nextInt(8);
        int value = random.nextInt(4);
        runs.update(
            first,
            last,
            before -> value == 0 ? null : before == null ? value : Math.max(before, value));
        for (long at = first; at <= last; at++) {
          if (value == 0) {
            plain.remove(at);
          } else {
            plain.merge(at, value, Math::max);
          }
        }
        if (random.nextInt(10) == 0) {
          runs.removeBelow(first);
          plain.keySet().removeIf(at -> at < first);
        }
        assertEquals(ranges(plain), List.copyOf(runs.all()), "seed " + seed);
      }
    }
  }

  private static List<OffsetRuns.Run<Integer>> ranges(Map<Long, Integer> plain) {
    List<OffsetRuns.Run<Integer>> ranges = new ArrayList<>();
    for (long at = 0; at < 50; at++) {
      Integer value = plain.get(at);
      OffsetRuns.Run<Integer> before = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
      if (value != null
          && before != null
          && before.last() == at - 1
          && before.value().equals(value)) {
        ranges.set(ranges.size() - 1, new OffsetRuns.Run<>(before.first(), at, value));
      } else if (value != null) {
        ranges.add(new OffsetRuns.Run<>(at, at, value));
      }
    }
    return ranges;
  }
}
