package io.castellan.server.metrics;

import java.util.concurrent.atomic.AtomicLong;

/** A monotonic counter that is written by one owning thread and read by any thread. */
public final class SingleWriterCounter {
  private final AtomicLong count = new AtomicLong();
  private final ResettableCounter sinceReset = new ResettableCounter(count::getOpaque);

  SingleWriterCounter() {}

  /** Increments the counter. Only the thread that owns the counter may call this. */
  public void increment() {
    add(1);
  }

  /** Adds the given amount to the counter. Only the thread that owns the counter may call this. */
  public void add(long amount) {
    count.setOpaque(count.getPlain() + amount);
  }

  /** Returns the count since the last reset. */
  public long value() {
    return sinceReset.value();
  }

  /** Resets the reported count to zero. May be called on any thread. */
  public void reset() {
    sinceReset.reset();
  }
}
