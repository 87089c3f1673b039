package io.castellan.server.metrics;

/**
 * Maps values to histogram buckets. Each value below 32 has its own bucket, and each higher power
 * of two has sixteen. Percentiles are therefore exact for typical latencies in milliseconds, and
 * never off by more than 1/16.
 */
final class HistogramBuckets {
  static final int EXACT = 32;
  private static final int EXACT_BITS = 5;
  private static final int SUB_BITS = 4;
  private static final int SUB = 1 << SUB_BITS;
  private static final int MAX_BITS = 40;
  private static final long MAX_VALUE = (1L << MAX_BITS) - 1;

  /**
   * The number of histogram buckets. Values too large for any bucket are counted in the last one.
   */
  static final int COUNT = EXACT + (MAX_BITS - EXACT_BITS) * SUB;

  private HistogramBuckets() {}

  static int indexOf(long value) {
    if (value < EXACT) {
      return (int) Math.max(0, value);
    }
    long bounded = Math.min(value, MAX_VALUE);
    int exponent = Long.SIZE - 1 - Long.numberOfLeadingZeros(bounded);
    int sub = (int) (bounded >>> (exponent - SUB_BITS)) & (SUB - 1);
    return EXACT + (exponent - EXACT_BITS) * SUB + sub;
  }

  /** Returns the largest value that falls into the histogram bucket with this index. */
  static long upperBound(int index) {
    if (index < EXACT) {
      return index;
    }
    int exponent = (index - EXACT) / SUB + EXACT_BITS;
    int sub = (index - EXACT) % SUB;
    return ((long) (SUB + sub + 1) << (exponent - SUB_BITS)) - 1;
  }
}
