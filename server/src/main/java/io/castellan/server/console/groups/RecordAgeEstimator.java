package io.castellan.server.console.groups;

import org.jspecify.annotations.Nullable;

/**
 * Estimates the age of the record at an offset from lookups of offsets by time, which need only
 * Describe permission.
 *
 * <p>It is a binary search on the logarithm of the age, so a dozen lookups narrow any age to 1 % or
 * one second. The bound holds if timestamps rise with offsets. Otherwise the search may find the
 * age of an earlier record that has a later timestamp.
 */
final class RecordAgeEstimator {
  /** An upper bound on the ListOffsets lookups of one binary search. No search needs this many. */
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

  /** Returns the time to look up next. */
  long nextTimestamp() {
    return nowMs - (long) Math.sqrt((double) Math.max(minAgeMs, ABSOLUTE_ERROR_MS / 2) * maxAgeMs);
  }

  /**
   * Narrows the range of possible ages, given the first record at or after {@link #nextTimestamp}.
   *
   * @param foundOffset negative if there is no such record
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

  /** Returns the upper bound of the age, or null if the records have no timestamps. */
  @Nullable Long ageMs() {
    return foundTimestamp ? maxAgeMs : null;
  }
}
