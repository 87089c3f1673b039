package io.castellan.server.metrics;

import io.castellan.server.lane.CounterStripeSelector;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A summary metric (count, sum, minimum, maximum and percentiles) that any thread may update. An
 * update costs a few atomic operations, whereas {@link SummaryMetric} uses plain stores. The
 * histogram buckets are allocated on first use.
 */
public final class ConcurrentSummaryMetric implements ReadOnlyHistogram {
  private final LongAdder sum = new LongAdder();
  private final LongAccumulator min = new LongAccumulator(Math::min, Long.MAX_VALUE);
  private final LongAccumulator max = new LongAccumulator(Math::max, 0);

  /** The bucket counts of each stripe of threads, so that cores do not contend for them. */
  private final AtomicReferenceArray<@Nullable AtomicLongArray> buckets =
      new AtomicReferenceArray<>(CounterStripeSelector.COUNT);

  private final SlidingWindowHistogram window = new SlidingWindowHistogram();

  /** Adds a value to this metric's statistics. A negative value counts as 0. */
  public void add(long value) {
    long counted = Math.max(0, value);
    int stripe = CounterStripeSelector.current();
    AtomicLongArray bucketCounts = buckets.get(stripe);
    if (bucketCounts == null) {
      buckets.compareAndSet(stripe, null, new AtomicLongArray(HistogramBuckets.COUNT));
      add(counted);
      return;
    }
    bucketCounts.getAndIncrement(HistogramBuckets.indexOf(counted));
    if (counted > 0) { // Most requests have 0 for several of their times.
      sum.add(counted);
    }
    min.accumulate(counted);
    max.accumulate(counted);
  }

  @Override
  public SummaryMetricSnapshot read() {
    long[] counts = bucketCounts();
    long count = Arrays.stream(counts).sum();
    if (count == 0) {
      return SummaryMetricSnapshot.NONE;
    }
    long largest = max.get();
    // Make sure that the reported minimum does not exceed the maximum. Another thread may have
    // counted the very first value without having updated the minimum yet.
    return new SummaryMetricSnapshot(
        count, sum.sum(), Math.min(min.get(), largest), largest, window.recent(counts));
  }

  @Override
  public void advanceWindow() {
    window.advance(bucketCounts());
  }

  private long[] bucketCounts() {
    long[] totals = new long[0];
    for (int stripe = 0; stripe < buckets.length(); stripe++) {
      AtomicLongArray counts = buckets.get(stripe);
      if (counts != null) {
        totals = totals.length == 0 ? new long[counts.length()] : totals;
        for (int i = 0; i < totals.length; i++) {
          totals[i] += counts.get(i);
        }
      }
    }
    return totals;
  }
}
