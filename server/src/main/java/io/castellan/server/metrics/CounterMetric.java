package io.castellan.server.metrics;

import java.util.function.LongSupplier;

/**
 * Exposes a counter as a named metric. A reset stores the current count as a baseline and never
 * writes to the underlying counter.
 */
final class CounterMetric implements Metric {
  private final String name;
  private final LongSupplier count;
  private volatile long countAtReset;

  CounterMetric(String name, LongSupplier count) {
    this.name = name;
    this.count = count;
  }

  /** Returns the count since the last reset. */
  long value() {
    return count.getAsLong() - countAtReset;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public MetricsSnapshot.Value reading() {
    return new MetricsSnapshot.CounterValue(name, value());
  }

  @Override
  public void reset() {
    countAtReset = count.getAsLong();
  }
}
