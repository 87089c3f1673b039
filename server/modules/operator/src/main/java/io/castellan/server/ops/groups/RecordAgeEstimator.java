package io.castellan.server.ops.groups;

import org.jspecify.annotations.Nullable;

/**
 * Estimates the age of the record at an offset without reading the record. It uses ListOffsets
 * lookups by timestamp, which need only Describe permission.
 *
 * <p>The estimator does a binary search on the logarithm of the age, so a dozen lookups give an
 * accuracy of 1 % or one second. This holds if timestamps rise with offsets. Otherwise the result
 * may be the age of an earlier record that has a later timestamp.
 */
final class RecordAgeEstimator {
  /**
   * A safety limit on the number of ListOffsets lookups used to estimate one record's age. A normal
   * search ends sooner.
   */
  static final int MAX_LOOKUPS = 16;

  private static final double RELATIVE_ERROR = 0.01;
  private static final long ABSOLUTE_ERROR_MS = 1_000;

  private final long offset;
  private final long nowMs;
  private long minAgeMs;
  private long maxAgeMs;
  private boolean foundTimestamp;

  RecordAgeEstimator(long offset, long nowMs) {
    this.offset = offset;
    this.nowMs = nowMs;
    this.maxAgeMs = nowMs;
  }

  boolean isDone() {
    return maxAgeMs - minAgeMs <= Math.max(ABSOLUTE_ERROR_MS, minAgeMs * RELATIVE_ERROR);
  }

  /**
   * Returns the timestamp to look up with ListOffsets in the next step of the search for the
   * record's age.
   */
  long nextTimestamp() {
    return nowMs - (long) Math.sqrt((double) Math.max(minAgeMs, ABSOLUTE_ERROR_MS / 2) * maxAgeMs);
  }

  /**
   * Narrows the estimate of the record's age, using the result of a ListOffsets lookup for {@link
   * #nextTimestamp}.
   *
   * @param foundOffset negative if the lookup found no record
   */
  void accept(long foundOffset, long foundTimestampMs) {
    foundTimestamp |= foundOffset >= 0;
    if (foundOffset < 0 || foundOffset > offset) {
      minAgeMs = nowMs - nextTimestamp();
    } else {
      maxAgeMs = Math.max(0, nowMs - foundTimestampMs);
      minAgeMs = foundOffset == offset ? maxAgeMs : Math.min(minAgeMs, maxAgeMs);
    }
  }

  /**
   * Returns the upper bound of the record's estimated age, or null if the records have no
   * timestamps.
   */
  @Nullable Long ageMs() {
    return foundTimestamp ? maxAgeMs : null;
  }
}
