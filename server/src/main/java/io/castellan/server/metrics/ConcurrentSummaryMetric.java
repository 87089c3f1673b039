package io.castellan.server.metrics;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A summary metric (count, sum, minimum, maximum and percentiles) that any thread may update. An
 * update costs a few atomic operations, whereas {@link SummaryMetric} uses plain stores. The
 * histogram buckets are allocated on first use.
 */
public final class ConcurrentSummaryMetric {
  private final LongAdder sum = new LongAdder();
  private final LongAccumulator min = new LongAccumulator(Math::min, Long.MAX_VALUE);
  private final LongAccumulator max = new LongAccumulator(Math::max, 0);
  private final AtomicReference<@Nullable AtomicLongArray> buckets = new AtomicReference<>();

  /** Records a value. */
  public void add(long value) {
    long counted = Math.max(0, value);
    AtomicLongArray bucketCounts = buckets.get();
    if (bucketCounts == null) {
      buckets.compareAndSet(null, new AtomicLongArray(HistogramBuckets.COUNT));
      add(counted);
      return;
    }
    bucketCounts.getAndIncrement(HistogramBuckets.indexOf(counted));
    sum.add(counted);
    min.accumulate(counted);
    max.accumulate(counted);
  }

  /** Returns the statistics of all recorded values. */
  public SummaryMetricSnapshot read() {
    AtomicLongArray bucketCounts = buckets.get();
    if (bucketCounts == null) {
      return SummaryMetricSnapshot.NONE;
    }
    long[] copy = new long[bucketCounts.length()];
    long count = 0;
    for (int i = 0; i < copy.length; i++) {
      copy[i] = bucketCounts.get(i);
      count += copy[i];
    }
    return new SummaryMetricSnapshot(count, sum.sum(), min.get(), max.get(), copy);
  }
}
