package io.castellan.server.metrics;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Derives a histogram of recent values from cumulative bucket counts, by subtracting the counts of
 * a few minutes ago. Recording a value therefore needs neither a clock nor a second histogram.
 * Advanced by one thread and read by any.
 */
final class SlidingWindow {
  /** The window is between {@code STEPS - 1} and {@code STEPS} steps long. */
  static final int STEPS = 5;

  /** The cumulative counts at each of the last steps, oldest first. */
  private volatile List<long[]> history = List.of();

  /** Starts a new step, and drops the oldest one from the window. */
  void advance(long[] cumulative) {
    List<long[]> steps = new ArrayList<>(history);
    int length = cumulative.length;
    while (length > 0 && cumulative[length - 1] == 0) {
      length--;
    }
    long[] counts = Arrays.copyOf(cumulative, length);
    long[] previous = steps.isEmpty() ? counts : steps.get(steps.size() - 1);
    // An idle histogram keeps one array instead of one for each step.
    steps.add(Arrays.equals(previous, counts) ? previous : counts);
    if (steps.size() > STEPS) {
      steps.remove(0);
    }
    history = steps;
  }

  /** Subtracts the values that are older than the window, in place, and returns the array. */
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
