package io.castellan.server.lane;

/**
 * A source of monotonic and wall-clock time, injected so that tests and simulations can control it.
 */
public interface Clock {

  /** The system clock. */
  Clock SYSTEM =
      new Clock() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public long wallClockMs() {
          return System.currentTimeMillis();
        }
      };

  /** Returns monotonic nanoseconds from an arbitrary origin, for durations and deadlines. */
  long nanoTime();

  /**
   * Returns milliseconds since the Unix epoch, for timestamps that are stored or shown. The value
   * may jump.
   */
  long wallClockMs();

  /** Returns monotonic milliseconds from an arbitrary origin. */
  default long monotonicMs() {
    return nanoTime() / 1_000_000;
  }
}
