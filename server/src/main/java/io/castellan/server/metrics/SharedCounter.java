package io.castellan.server.metrics;

import java.util.concurrent.atomic.LongAdder;

/** A monotonic counter that any thread may update and read. */
public final class SharedCounter {
  private final LongAdder count = new LongAdder();
  private final Count told;

  SharedCounter(String name) {
    told = new Count(name, count::sum);
  }

  /** Adds one. */
  public void increment() {
    count.increment();
  }

  /** Adds to the count. */
  public void add(long more) {
    count.add(more);
  }

  /** Returns the count since the last reset. */
  public long value() {
    return told.value();
  }

  Metric told() {
    return told;
  }
}
