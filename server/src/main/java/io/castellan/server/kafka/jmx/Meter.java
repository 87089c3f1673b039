package io.castellan.server.kafka.jmx;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Computes the exponentially weighted moving average rates of Apache Kafka's meters from a
 * monotonic counter. Ticked on the MBean lane and read by JMX threads.
 */
final class Meter {
  /** The interval at which {@link #tick} should be called. */
  static final long TICK_MS = 5000;

  /** A shorter interval gives no meaningful rate. */
  private static final double LEAST_SECONDS = 1;

  private static final double ONE_MINUTE = weight(1);
  private static final double FIVE_MINUTES = weight(5);
  private static final double FIFTEEN_MINUTES = weight(15);

  private final LongSupplier count;
  private final long begunNanos;
  private final long atBegin;
  private long counted;
  private long tickedNanos;
  private boolean ticked;
  private volatile double meanRate;
  private volatile double oneMinuteRate;
  private volatile double fiveMinuteRate;
  private volatile double fifteenMinuteRate;

  /**
   * Creates a meter.
   *
   * @param count supplies the total so far; must be thread-safe
   * @param nowNanos the monotonic time
   */
  Meter(LongSupplier count, long nowNanos) {
    this.count = count;
    this.begunNanos = nowNanos;
    this.tickedNanos = nowNanos;
    this.atBegin = count.getAsLong();
    this.counted = atBegin;
  }

  private static double weight(int minutes) {
    return 1 - Math.exp(-TICK_MS / 60_000.0 / minutes);
  }

  /**
   * Updates the rates. Does nothing if too little time has passed, as for a meter that was just
   * created.
   */
  void tick(long nowNanos) {
    double seconds = seconds(nowNanos - tickedNanos);
    if (seconds < LEAST_SECONDS) {
      return;
    }
    long now = count.getAsLong();
    double rate = Math.max(0, now - counted) / seconds;
    oneMinuteRate = ticked ? oneMinuteRate + ONE_MINUTE * (rate - oneMinuteRate) : rate;
    fiveMinuteRate = ticked ? fiveMinuteRate + FIVE_MINUTES * (rate - fiveMinuteRate) : rate;
    fifteenMinuteRate =
        ticked ? fifteenMinuteRate + FIFTEEN_MINUTES * (rate - fifteenMinuteRate) : rate;
    meanRate = Math.max(0, now - atBegin) / seconds(nowNanos - begunNanos);
    counted = now;
    tickedNanos = nowNanos;
    ticked = true;
  }

  private static double seconds(long nanos) {
    return (double) nanos / TimeUnit.SECONDS.toNanos(1);
  }

  long count() {
    return count.getAsLong();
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
