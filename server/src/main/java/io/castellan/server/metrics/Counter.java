package io.castellan.server.metrics;

import java.util.concurrent.atomic.AtomicLong;

/** A monotonic counter that is written by one owning thread and read by any thread. */
public final class Counter {
  private final AtomicLong count = new AtomicLong();
  private final Count told;

  Counter(String name) {
    told = new Count(name, count::getOpaque);
  }

  /** Adds one. Only the owning thread may call this. */
  public void increment() {
    add(1);
  }

  /** Adds to the count. Only the owning thread may call this. */
  public void add(long more) {
    count.setOpaque(count.getPlain() + more);
  }

  /** Returns the count since the last reset. */
  public long value() {
    return told.value();
  }

  /** Resets the reported count to zero. May be called on any thread. */
  public void reset() {
    told.reset();
  }

  Metric told() {
    return told;
  }
}
