package io.castellan.server.lane;

/** Maps threads to the stripes of a counter, so that few threads write to the same cache line. */
public final class CounterStripeSelector {
  /** The number of stripes: a power of two, and 1 where there are too few cores to contend. */
  public static final int COUNT =
      Integer.highestOneBit(Math.max(1, Runtime.getRuntime().availableProcessors() / 4));

  private CounterStripeSelector() {}

  /** Returns the calling thread's stripe. */
  public static int current() {
    return current(COUNT);
  }

  static int current(int stripes) {
    return (int) Thread.currentThread().threadId() & (stripes - 1);
  }
}
