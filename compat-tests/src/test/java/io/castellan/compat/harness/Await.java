package io.castellan.compat.harness;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Polls for a condition with a timeout, so that tests need no fixed sleeps. */
public final class Await {
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  /** A multiplier for all timeouts, for slow or heavily loaded machines. */
  private static final int TIMEOUT_FACTOR = Integer.getInteger("castellan.patience", 1);

  private Await() {}

  /**
   * Returns a timeout scaled by {@code castellan.patience}, for waits that do not use {@link
   * #until}.
   *
   * @param seconds the timeout that is enough on an idle machine
   */
  public static Duration scaledTimeout(int seconds) {
    return Duration.ofSeconds((long) seconds * TIMEOUT_FACTOR);
  }

  /** A condition to poll, which may throw while it is not yet true. */
  @FunctionalInterface
  public interface Condition {
    /**
     * Returns whether the condition is true. An exception counts as false and is reported if the
     * wait times out.
     */
    boolean holds() throws Exception;
  }

  /**
   * Waits until {@code condition} is true.
   *
   * @param timeout the timeout, which is scaled by {@code castellan.patience}
   * @throws IllegalStateException on timeout, with the description and the last exception
   */
  public static void until(String description, Duration timeout, Condition condition) {
    long deadline = System.nanoTime() + timeout.toNanos() * TIMEOUT_FACTOR;
    Exception lastException = null;
    do {
      long startCpuNanos = THREADS.getCurrentThreadCpuTime();
      try {
        if (condition.holds()) {
          return;
        }
        lastException = null;
      } catch (Exception e) {
        lastException = e;
      }
      // An expensive condition must leave CPU time to the processes that it is waiting for.
      long pauseNanos = 4 * (THREADS.getCurrentThreadCpuTime() - startCpuNanos);
      LockSupport.parkNanos(Math.max(MIN_PAUSE_NANOS, Math.min(pauseNanos, MAX_PAUSE_NANOS)));
    } while (System.nanoTime() < deadline && !Thread.currentThread().isInterrupted());
    throw new IllegalStateException(
        "Timed out after "
            + timeout.toMillis() * TIMEOUT_FACTOR
            + " ms waiting for: "
            + description
            + (lastException == null ? "" : " (" + lastException + ")"),
        lastException);
  }
}
