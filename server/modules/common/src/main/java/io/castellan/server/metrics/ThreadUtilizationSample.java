package io.castellan.server.metrics;

/**
 * The time that threads have spent in some state, such as idle.
 *
 * @param nanos the time in that state, averaged over the threads
 * @param elapsedNanos the length of the observed period
 */
public record ThreadUtilizationSample(long nanos, long elapsedNanos) {
  /**
   * Returns the fraction of the observed period, from 0 to 1, that the threads spent in the
   * measured state.
   */
  public double ratio() {
    return elapsedNanos <= 0 ? 0 : Math.max(0, Math.min(1, (double) nanos / elapsedNanos));
  }
}
