package io.castellan.server.metrics;

import java.util.concurrent.atomic.LongAdder;

/** A monotonic counter that any thread may update and read. */
public final class ConcurrentCounter {
  private final LongAdder count = new LongAdder();
  private final CounterMetric metric;

  ConcurrentCounter(String name) {
    metric = new CounterMetric(name, count::sum);
  }

  /** Adds one. */
  public void increment() {
    count.increment();
  }

  /** Adds to the count. */
  public void add(long amount) {
    count.add(amount);
  }

  /** Returns the count since the last reset. */
  public long value() {
    return metric.value();
  }

  Metric metric() {
    return metric;
  }
}
