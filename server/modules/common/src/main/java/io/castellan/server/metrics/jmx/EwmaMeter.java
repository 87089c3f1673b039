package io.castellan.server.metrics.jmx;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Computes exponentially weighted moving averages of a counter's rate, like Apache Kafka's meter
 * metrics. The lane that manages MBeans updates the averages periodically, and JMX threads read
 * them.
 */
final class EwmaMeter {
  /** The interval at which {@link #tick} should be called to update the moving averages. */
  static final long TICK_MS = 5000;

  /**
   * The minimum time between two updates of the rates. A shorter interval gives no meaningful rate.
   */
  private static final double MIN_TICK_SECONDS = 1;

  private static final double ONE_MINUTE_ALPHA = alpha(1);
  private static final double FIVE_MINUTE_ALPHA = alpha(5);
  private static final double FIFTEEN_MINUTE_ALPHA = alpha(15);

  private final LongSupplier count;
  private final long startNanos;
  private final long initialCount;
  private long lastCount;
  private long lastTickNanos;
  private boolean initialized;
  private volatile double meanRate;
  private volatile double oneMinuteRate;
  private volatile double fiveMinuteRate;
  private volatile double fifteenMinuteRate;

  /**
   * Creates a meter that tracks how fast a counter increases.
   *
   * @param count supplies the counter's current value; must be thread-safe
   * @param initialCount the counter value from which the meter starts; earlier events do not affect
   *     the rates
   * @param nowNanos the monotonic time
   */
  EwmaMeter(LongSupplier count, long initialCount, long nowNanos) {
    this.count = count;
    this.startNanos = nowNanos;
    this.lastTickNanos = nowNanos;
    this.initialCount = initialCount;
    this.lastCount = initialCount;
  }

  private static double alpha(int minutes) {
    return 1 - Math.exp(-TICK_MS / 60_000.0 / minutes);
  }

  /**
   * Updates the moving average rates. Does nothing if too little time has passed since the meter
   * was created or last updated.
   */
  void tick(long nowNanos) {
    double seconds = seconds(nowNanos - lastTickNanos);
    if (seconds < MIN_TICK_SECONDS) {
      return;
    }
    long currentCount = count.getAsLong();
    double rate = Math.max(0, currentCount - lastCount) / seconds;
    oneMinuteRate = initialized ? oneMinuteRate + ONE_MINUTE_ALPHA * (rate - oneMinuteRate) : rate;
    fiveMinuteRate =
        initialized ? fiveMinuteRate + FIVE_MINUTE_ALPHA * (rate - fiveMinuteRate) : rate;
    fifteenMinuteRate =
        initialized ? fifteenMinuteRate + FIFTEEN_MINUTE_ALPHA * (rate - fifteenMinuteRate) : rate;
    meanRate = Math.max(0, currentCount - initialCount) / seconds(nowNanos - startNanos);
    lastCount = currentCount;
    lastTickNanos = nowNanos;
    initialized = true;
  }

  private static double seconds(long nanos) {
    return (double) nanos / TimeUnit.SECONDS.toNanos(1);
  }

  double meanRate() {
    return meanRate;
  }

  double oneMinuteRate() {
    return oneMinuteRate;
  }

  double fiveMinuteRate() {
    return fiveMinuteRate;
  }

  double fifteenMinuteRate() {
    return fifteenMinuteRate;
  }
}
