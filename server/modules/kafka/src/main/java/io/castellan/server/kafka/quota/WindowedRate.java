package io.castellan.server.kafka.quota;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Measures a rate per second over a sliding set of time windows. Thread-safe; the caller supplies
 * the time.
 *
 * <p>As in Apache Kafka, the windows before the first sample count as empty, so a new client can
 * use the quota of all windows at once.
 */
public final class WindowedRate {

  /**
   * The cap on a computed throttle time in milliseconds, which keeps the value within the range of
   * a long.
   */
  static final double MAX_MS = 1e12;

  /** The usage recorded in each sample window. The last window started at {@code windowStartMs}. */
  private record Samples(long windowStartMs, double[] windows) {
    Samples advancedTo(long nowMs, long windowMs) {
      long elapsedWindows = (nowMs - windowStartMs) / windowMs;
      if (elapsedWindows <= 0) {
        return this;
      }
      double[] shifted = new double[windows.length];
      for (int i = 0; i + elapsedWindows < windows.length; i++) {
        shifted[i] = windows[(int) (i + elapsedWindows)];
      }
      return new Samples(windowStartMs + elapsedWindows * windowMs, shifted);
    }

    Samples plus(double amount) {
      double[] updated = windows.clone();
      updated[updated.length - 1] += amount;
      return new Samples(windowStartMs, updated);
    }

    double sum() {
      double sum = 0;
      for (double window : windows) {
        sum += window;
      }
      return sum;
    }
  }

  private final long windowMs;
  private final AtomicReference<Samples> samples;

  /**
   * Creates a rate meter with no recorded usage.
   *
   * @param windows the number of sample windows
   * @param windowMs the length of each window
   */
  public WindowedRate(int windows, long windowMs, long nowMs) {
    this.windowMs = windowMs;
    this.samples = new AtomicReference<>(new Samples(nowMs, new double[windows]));
  }

  /**
   * Adds usage, such as a number of bytes, to the current sample window. A negative amount cancels
   * usage that was added earlier.
   */
  public void add(double amount, long nowMs) {
    samples.updateAndGet(before -> before.advancedTo(nowMs, windowMs).plus(amount));
  }

  /** Returns the measured usage per second over the sample windows. */
  public double perSecond(long nowMs) {
    Samples current = Objects.requireNonNull(samples.get()).advancedTo(nowMs, windowMs);
    return current.sum() * 1000.0 / elapsedMs(current, nowMs);
  }

  /**
   * Returns how many milliseconds must pass without further usage for the measured rate to fall to
   * {@code perSecond}.
   */
  public long msUntilBelow(double perSecond, long nowMs) {
    Samples current = Objects.requireNonNull(samples.get()).advancedTo(nowMs, windowMs);
    double spanMs = elapsedMs(current, nowMs);
    double rate = current.sum() * 1000.0 / spanMs;
    return rate <= perSecond ? 0 : (long) Math.min((rate / perSecond - 1) * spanMs, MAX_MS);
  }

  private double elapsedMs(Samples current, long nowMs) {
    return (current.windows.length - 1) * (double) windowMs
        + Math.max(0, nowMs - current.windowStartMs);
  }
}
