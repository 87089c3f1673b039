package io.castellan.server.metrics;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Derives a histogram of recent values from cumulative bucket counts, by subtracting the counts
 * from a few minutes ago. One thread advances the time window, and any thread may read the
 * histogram. With this design, recording a value needs neither a clock read nor a second histogram.
 */
final class SlidingWindowHistogram {
  /**
   * The number of histogram snapshots that the sliding window keeps. Each call to {@link #advance}
   * adds one snapshot and, once the window is full, drops the oldest.
   */
  static final int STEPS = 5;

  /**
   * The histogram's cumulative bucket counts at each recent call of {@link #advance}, oldest first.
   */
  private volatile List<long[]> history = List.of();

  /**
   * Slides the window forward: stores the current bucket counts, and drops the oldest snapshot if
   * the window is full.
   */
  void advance(long[] cumulative) {
    List<long[]> steps = new ArrayList<>(history);
    int length = cumulative.length;
    while (length > 0 && cumulative[length - 1] == 0) {
      length--;
    }
    long[] counts = Arrays.copyOf(cumulative, length);
    long[] previous = steps.isEmpty() ? counts : steps.get(steps.size() - 1);
    // If the counts are unchanged, reuse the previous array, so that an idle histogram needs less
    // memory.
    steps.add(Arrays.equals(previous, counts) ? previous : counts);
    if (steps.size() > STEPS) {
      steps.remove(0);
    }
    history = steps;
  }

  /**
   * Converts all-time histogram bucket counts into the counts for the sliding window, by
   * subtracting the counts from the window's start. Modifies and returns the given array.
   */
  long[] recent(long[] cumulative) {
    List<long[]> steps = history;
    if (steps.size() == STEPS) {
      long[] expired = steps.get(0);
      for (int i = 0; i < Math.min(expired.length, cumulative.length); i++) {
        cumulative[i] = Math.max(0, cumulative[i] - expired[i]);
      }
    }
    return cumulative;
  }
}
