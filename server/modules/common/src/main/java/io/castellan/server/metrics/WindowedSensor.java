package io.castellan.server.metrics;

import io.castellan.server.lane.Clock;

/**
 * The values of the current and the previous 30 seconds, as in Apache Kafka's sensors. Thread-safe.
 */
public final class WindowedSensor {
  private static final long WINDOW_MS = 30_000;

  private final double[] sums = new double[2];
  private final double[] maxima = new double[2];
  private final long[] counts = new long[2];
  private final Clock clock;
  private long windowStartMs;

  public WindowedSensor(Clock clock) {
    this.clock = clock;
    this.windowStartMs = clock.monotonicMs();
  }

  public synchronized void record(double value) {
    advance();
    sums[0] += value;
    maxima[0] = Math.max(maxima[0], value);
    counts[0]++;
  }

  public synchronized double average() {
    advance();
    return (sums[0] + sums[1]) / (double) (counts[0] + counts[1]);
  }

  public synchronized double max() {
    advance();
    return counts[0] + counts[1] == 0 ? Double.NaN : Math.max(maxima[0], maxima[1]);
  }

  public synchronized double perSecond() {
    long ageMs = advance();
    return (sums[0] + sums[1]) * 1000 / (double) (WINDOW_MS + ageMs);
  }

  /** Returns the age of the current window. */
  private long advance() {
    long nowMs = clock.monotonicMs();
    for (; nowMs - windowStartMs >= WINDOW_MS; windowStartMs += WINDOW_MS) {
      sums[1] = sums[0];
      maxima[1] = maxima[0];
      counts[1] = counts[0];
      sums[0] = 0;
      maxima[0] = 0;
      counts[0] = 0;
    }
    return nowMs - windowStartMs;
  }
}
