package io.castellan.server.metrics;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A histogram with count, minimum, maximum, mean and percentiles. Written by one owning thread and
 * read by any thread.
 *
 * <p>One array holds the count, sum, minimum and maximum, followed by the buckets. A reader may see
 * one of them updated slightly before the others.
 */
public final class SummaryMetric implements ReadOnlyHistogram {
  /** Selects which statistics a summary metric exports. */
  public enum Detail {
    /**
     * The basic level of detail for a summary metric: count, sum, mean, minimum and maximum. Output
     * formats that support quantiles also get the median.
     */
    BASIC,
    /**
     * The advanced level of detail for a summary metric: percentiles in addition to the count, sum,
     * mean, minimum and maximum.
     */
    ADVANCED;

    MetricType type() {
      return this == BASIC ? MetricType.BASIC_SUMMARY : MetricType.ADVANCED_SUMMARY;
    }
  }

  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final int COUNT = 0;
  private static final int SUM = 1;
  private static final int MIN = 2;
  private static final int MAX = 3;
  private static final int FIRST_BUCKET = 4;

  private volatile AtomicLongArray cells =
      new AtomicLongArray(FIRST_BUCKET + HistogramBuckets.EXACT);
  private volatile boolean resetting;
  private volatile SlidingWindowHistogram window = new SlidingWindowHistogram();

  SummaryMetric() {}

  /**
   * Adds a value to this summary metric. Only the thread that owns the metric may call this method.
   */
  public void add(long value) {
    add(value, 1);
  }

  /**
   * Converts a duration from nanoseconds to whole milliseconds and records it. Only the thread that
   * owns this metric may call this method.
   */
  public void addMillis(long nanos) {
    addMillis(nanos, 1);
  }

  /**
   * Converts a duration from nanoseconds to whole milliseconds and records it {@code times} times.
   * Only the thread that owns this metric may call this method.
   */
  public void addMillis(long nanos, long times) {
    add(Math.max(0, nanos) / NANOS_PER_MILLI, times);
  }

  /**
   * Records a value as if it had occurred {@code times} times. Only the owning thread may call
   * this.
   */
  public void add(long value, long times) {
    if (resetting) {
      cells = new AtomicLongArray(FIRST_BUCKET + HistogramBuckets.EXACT);
      window = new SlidingWindowHistogram();
      resetting = false;
    }
    AtomicLongArray currentCells = cells;
    int bucket = FIRST_BUCKET + HistogramBuckets.indexOf(value);
    if (bucket >= currentCells.length()) {
      currentCells = grow(currentCells);
    }
    long count = currentCells.getPlain(COUNT);
    if (count == 0 || value < currentCells.getPlain(MIN)) {
      currentCells.setOpaque(MIN, value);
    }
    if (count == 0 || value > currentCells.getPlain(MAX)) {
      currentCells.setOpaque(MAX, value);
    }
    currentCells.setOpaque(SUM, currentCells.getPlain(SUM) + value * times);
    currentCells.setOpaque(bucket, currentCells.getPlain(bucket) + times);
    currentCells.setOpaque(COUNT, count + times);
  }

  /**
   * Grows the histogram to the full set of buckets. It starts with only the buckets for small
   * values, because most metrics never record a large one.
   */
  private AtomicLongArray grow(AtomicLongArray small) {
    AtomicLongArray large = new AtomicLongArray(FIRST_BUCKET + HistogramBuckets.COUNT);
    for (int i = 0; i < small.length(); i++) {
      large.setPlain(i, small.getPlain(i));
    }
    cells = large;
    return large;
  }

  /**
   * Returns the count, sum, minimum and maximum of the values recorded since the last reset, and a
   * histogram of the recent ones.
   */
  @Override
  public SummaryMetricSnapshot read() {
    AtomicLongArray currentCells = cells;
    if (resetting || currentCells.getOpaque(COUNT) == 0) {
      return SummaryMetricSnapshot.NONE;
    }
    return new SummaryMetricSnapshot(
        currentCells.getOpaque(COUNT),
        currentCells.getOpaque(SUM),
        currentCells.getOpaque(MIN),
        currentCells.getOpaque(MAX),
        window.recent(buckets(currentCells)));
  }

  @Override
  public void advanceWindow() {
    // Read the sliding window before the bucket counts. A concurrent reset replaces the two in the
    // opposite order, so counts from before the reset never end up in the new window.
    SlidingWindowHistogram currentWindow = window;
    currentWindow.advance(buckets(cells));
  }

  private static long[] buckets(AtomicLongArray cells) {
    long[] buckets = new long[cells.length() - FIRST_BUCKET];
    for (int i = 0; i < buckets.length; i++) {
      buckets[i] = cells.getOpaque(FIRST_BUCKET + i);
    }
    return buckets;
  }

  /** Discards all values that this metric has recorded. May be called on any thread. */
  public void reset() {
    resetting = true;
  }
}
