package io.castellan.server.metrics;

import java.util.function.LongSupplier;

/**
 * A view of a counter that can be reset. A reset stores the current count as a baseline and never
 * writes to the underlying counter.
 */
final class ResettableCounter {
  private final LongSupplier count;
  private volatile long countAtReset;

  ResettableCounter(LongSupplier count) {
    this.count = count;
  }

  /** Returns the count since the last reset. */
  long value() {
    return count.getAsLong() - countAtReset;
  }

  void reset() {
    countAtReset = count.getAsLong();
  }
}
