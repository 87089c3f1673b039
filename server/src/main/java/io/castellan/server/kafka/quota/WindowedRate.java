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

  /** An upper bound on computed delays that fits in a long. */
  static final double MAX_MS = 1e12;

  /** The amounts per window. The last window started at {@code windowStartMs}. */
  private record Measured(long begunMs, double[] windows) {
    Measured at(long nowMs, long windowMs) {
      long passed = (nowMs - begunMs) / windowMs;
      if (passed <= 0) {
        return this;
      }
      double[] moved = new double[windows.length];
      for (int i = 0; i + passed < windows.length; i++) {
        moved[i] = windows[(int) (i + passed)];
      }
      return new Measured(begunMs + passed * windowMs, moved);
    }

    Measured plus(double amount) {
      double[] more = windows.clone();
      more[more.length - 1] += amount;
      return new Measured(begunMs, more);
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
  private final AtomicReference<Measured> measured;

  /**
   * Creates an empty rate.
   *
   * @param windows the number of windows
   * @param windowMs the length of each window
   */
  public WindowedRate(int windows, long windowMs, long nowMs) {
    this.windowMs = windowMs;
    this.measured = new AtomicReference<>(new Measured(nowMs, new double[windows]));
  }

  /** Records an amount. A negative amount reverts an earlier one. */
  public void add(double amount, long nowMs) {
    measured.updateAndGet(before -> before.at(nowMs, windowMs).plus(amount));
  }

  /** Returns the current rate. */
  public double perSecond(long nowMs) {
    Measured now = Objects.requireNonNull(measured.get()).at(nowMs, windowMs);
    return now.sum() * 1000.0 / over(now, nowMs);
  }

  /** Returns the idle time needed for the rate to fall to the given value. */
  public long msUntil(double perSecond, long nowMs) {
    Measured now = Objects.requireNonNull(measured.get()).at(nowMs, windowMs);
    double overMs = over(now, nowMs);
    double rate = now.sum() * 1000.0 / overMs;
    return rate <= perSecond ? 0 : (long) Math.min((rate / perSecond - 1) * overMs, MAX_MS);
  }

  private double over(Measured now, long nowMs) {
    return (now.windows.length - 1) * (double) windowMs + Math.max(0, nowMs - now.begunMs);
  }
}
