package io.castellan.server.metrics;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;

/**
 * An immutable snapshot of a summary metric's statistics. As in Apache Kafka and ZooKeeper,
 * percentiles cover only recent values. The count, sum, mean, minimum and maximum cover all values.
 *
 * @param count the number of values
 * @param sum the sum of all values
 * @param min the minimum; 0 if there are no values
 * @param max the maximum; 0 if there are no values
 * @param buckets the number of recent values in each histogram bucket; must not be modified
 */
// An array in a record is mutable and breaks equals(). That is harmless here, because each snapshot
// has a single reader and is never compared.
@SuppressWarnings("ArrayRecordComponent")
public record SummaryMetricSnapshot(long count, long sum, long min, long max, long[] buckets) {
  static final SummaryMetricSnapshot NONE = new SummaryMetricSnapshot(0, 0, 0, 0, new long[0]);

  private static final int MEAN_DIGITS = 4;

  /** Returns the mean rounded to four decimal places, or 0 if there are no values. */
  public double mean() {
    if (count == 0) {
      return 0;
    }
    return BigDecimal.valueOf((double) sum / count)
        .setScale(MEAN_DIGITS, RoundingMode.HALF_UP)
        .doubleValue();
  }

  /**
   * Returns the value at a quantile of the recent values, or 0 if there are none.
   *
   * @param quantile the quantile, such as 0.99
   */
  public long percentile(double quantile) {
    long total = recentCount();
    if (total == 0) {
      return 0;
    }
    long rank = Math.max(1, (long) Math.ceil(total * quantile));
    long cumulative = 0;
    for (int i = 0; i < buckets.length; i++) {
      cumulative += buckets[i];
      if (cumulative >= rank) {
        return valueOf(i);
      }
    }
    return max;
  }

  /** Returns the number of values in the sliding window from which percentiles are computed. */
  public long recentCount() {
    return Arrays.stream(buckets).sum();
  }

  /** Returns the mean of the recent values, or 0 if there are none. */
  public double recentMean() {
    double recentSum = 0;
    for (int i = 0; i < buckets.length; i++) {
      recentSum += buckets[i] * (double) valueOf(i);
    }
    return recentSum / (double) Math.max(1, recentCount());
  }

  /**
   * Returns the sample standard deviation of the recent values, or 0 if there are fewer than two.
   */
  public double standardDeviation() {
    long total = recentCount();
    double recentSum = 0;
    double squares = 0;
    for (int i = 0; i < buckets.length; i++) {
      double value = (double) valueOf(i);
      recentSum += buckets[i] * value;
      squares += buckets[i] * value * value;
    }
    return total < 2
        ? 0
        : Math.sqrt(Math.max(0, squares - recentSum * recentSum / total) / (total - 1));
  }

  /** Merges this snapshot with another one and returns the statistics over the values of both. */
  public SummaryMetricSnapshot merge(SummaryMetricSnapshot other) {
    if (count == 0 || other.count == 0) {
      return count == 0 ? other : this;
    }
    long[] merged = Arrays.copyOf(buckets, Math.max(buckets.length, other.buckets.length));
    for (int i = 0; i < other.buckets.length; i++) {
      merged[i] += other.buckets[i];
    }
    return new SummaryMetricSnapshot(
        count + other.count,
        sum + other.sum,
        Math.min(min, other.min),
        Math.max(max, other.max),
        merged);
  }

  private long valueOf(int bucket) {
    return Math.max(min, Math.min(max, HistogramBuckets.upperBound(bucket)));
  }
}
