package io.castellan.server.lane;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A counter that many threads update and compare with a limit. Changes collect in per-thread
 * stripes and reach the shared total in batches, so most updates write no shared cache line. Unlike
 * a {@link java.util.concurrent.atomic.LongAdder}, it can be read without visiting every stripe.
 * Thread-safe.
 */
public final class BatchedCounter {
  /**
   * The number of array elements from one per-thread counter stripe to the next. It puts each
   * stripe on its own cache line.
   */
  private static final int STRIDE = 16;

  /**
   * The error of {@link #estimate} is at most the limit passed to the constructor, divided by this
   * number.
   */
  private static final int ERROR_DIVISOR = 8;

  private final AtomicLong total = new AtomicLong();
  private final int stripes;
  private final AtomicLongArray pending;
  private final long batch;

  BatchedCounter(long limit, int stripes) {
    this.stripes = stripes;
    this.pending = new AtomicLongArray(stripes * STRIDE);
    this.batch = stripes == 1 ? 0 : limit / ERROR_DIVISOR / stripes;
  }

  /**
   * Creates a counter whose {@link #estimate} is within an eighth of the limit. It is exact if the
   * limit is small or the machine has few cores.
   */
  public static BatchedCounter forLimit(long limit) {
    return new BatchedCounter(limit, CounterStripeSelector.COUNT);
  }

  /** Adds an amount, which may be negative. */
  public void add(long delta) {
    if (batch == 0) {
      total.addAndGet(delta);
      return;
    }
    int index = CounterStripeSelector.current(stripes) * STRIDE;
    if (Math.abs(pending.addAndGet(index, delta)) > batch) {
      total.addAndGet(pending.getAndSet(index, 0));
    }
  }

  /** Returns the value without the changes that are still in the stripes. */
  public long estimate() {
    return total.get();
  }

  /** Returns the value, which is exact unless an update is in progress. */
  public long sum() {
    long sum = total.get();
    for (int stripe = 0; stripe < stripes; stripe++) {
      sum += pending.get(stripe * STRIDE);
    }
    return sum;
  }
}
