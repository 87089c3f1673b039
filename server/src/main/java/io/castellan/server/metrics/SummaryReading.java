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
@SuppressWarnings("ArrayRecordComponent") // created for one reader and never compared
public record SummaryReading(long count, long sum, long min, long max, long[] buckets) {
  static final SummaryReading NONE = new SummaryReading(0, 0, 0, 0, new long[0]);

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
   * @param share the quantile, such as 0.99
   */
  public long percentile(double share) {
    long all = 0;
    for (long here : buckets) {
      all += here;
    }
    long rank = Math.max(1, (long) Math.ceil(all * share));
    long passed = 0;
    for (int i = 0; i < buckets.length; i++) {
      passed += buckets[i];
      if (passed >= rank) {
        return Math.max(min, Math.min(max, Buckets.lastOf(i)));
      }
    }
    return max;
  }
}
