package io.castellan.server.metrics;

import java.math.BigDecimal;
import java.math.RoundingMode;

/**
 * An immutable snapshot of a summary.
 *
 * @param count the number of values
 * @param sum the sum of all values
 * @param min the minimum; 0 if there are no values
 * @param max the maximum; 0 if there are no values
 * @param buckets the count per bucket; must not be modified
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
   * Returns the value at a quantile, or 0 if there are no values.
   *
   * @param quantile the quantile, such as 0.99
   */
  public long percentile(double quantile) {
    long total = 0;
    for (long bucketCount : buckets) {
      total += bucketCount;
    }
    long rank = Math.max(1, (long) Math.ceil(total * quantile));
    long cumulative = 0;
    for (int i = 0; i < buckets.length; i++) {
      cumulative += buckets[i];
      if (cumulative >= rank) {
        return Math.max(min, Math.min(max, HistogramBuckets.upperBound(i)));
      }
    }
    return max;
  }
}
