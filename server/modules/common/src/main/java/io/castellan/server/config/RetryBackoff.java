package io.castellan.server.config;

/**
 * An exponential backoff between retries.
 *
 * @param initialMs the delay before the first retry
 * @param maxMs the maximum delay
 */
public record RetryBackoff(long initialMs, long maxMs) {
  /** Returns the delay, at least 1 ms, after the given number of consecutive failures. */
  public long delayMs(int failures) {
    return (long)
        Math.max(1, Math.min((double) maxMs, Math.scalb((double) initialMs, failures - 1)));
  }
}
