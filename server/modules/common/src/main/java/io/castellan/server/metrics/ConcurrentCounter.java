package io.castellan.server.metrics;

import java.util.concurrent.atomic.LongAdder;

/** A monotonic counter that any thread may update and read. */
public final class ConcurrentCounter {
  private final LongAdder count = new LongAdder();
  private final ResettableCounter sinceReset = new ResettableCounter(count::sum);

  ConcurrentCounter() {}

  /** Increments the counter. */
  public void increment() {
    count.increment();
  }

  /** Adds the given amount to the counter. */
  public void add(long amount) {
    count.add(amount);
  }

  /** Returns the count since the last reset. */
  public long value() {
    return sinceReset.value();
  }

  void reset() {
    sinceReset.reset();
  }
}
