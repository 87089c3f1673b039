package io.castellan.testing;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Polls for a condition, so that tests need no fixed sleeps. The methods differ in what they take
 * for "not yet". Each multiplies its timeout by {@code castellan.patience}, and throws {@link
 * IllegalStateException} when it expires, with the last failure as the cause.
 */
public final class Await {
  /** A condition to poll. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws Exception;
  }

  /** Assertions to repeat. */
  @FunctionalInterface
  public interface Check {
    void run() throws Exception;
  }

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final int PATIENCE = Integer.getInteger("castellan.patience", 1);

  private static volatile long maxBackoffNanos = MAX_PAUSE_NANOS;

  private Await() {}

  /** Keeps the pauses short during long waits too, for a JVM that measures how long they take. */
  public static void pollEvenly() {
    maxBackoffNanos = TimeUnit.MILLISECONDS.toNanos(5);
  }

  /** Returns a timeout for a wait that does not go through this class, which scales its own. */
  public static Duration scaledTimeout(int seconds) {
    return Duration.ofSeconds((long) seconds * PATIENCE);
  }

  /** Waits for a condition that may throw an exception while it is false. */
  public static void until(String what, Condition condition) {
    until(what, DEFAULT_TIMEOUT, condition);
  }

  public static void until(String what, Duration timeout, Condition condition) {
    poll(what, timeout, condition, failure -> failure instanceof Exception);
  }

  /** Waits for a condition, and fails at once if it throws. */
  public static void strictly(Condition condition) {
    strictly("the condition", condition);
  }

  public static void strictly(String what, Condition condition) {
    strictly(what, DEFAULT_TIMEOUT, condition);
  }

  public static void strictly(String what, Duration timeout, Condition condition) {
    poll(what, timeout, condition, failure -> false);
  }

  /** Repeats assertions until they pass without an exception. */
  public static void eventually(Check check) {
    eventually("the assertions", DEFAULT_TIMEOUT, check);
  }

  public static void eventually(String what, Duration timeout, Check check) {
    Condition passes =
        () -> {
          check.run();
          return true;
        };
    poll(what, timeout, passes, failure -> true);
  }

  private static void poll(
      String what, Duration timeout, Condition condition, Predicate<Throwable> meansNotYet) {
    long startNanos = System.nanoTime();
    while (true) {
      // Read before the attempt, so that one attempt always follows a stall of this thread.
      long waitedNanos = System.nanoTime() - startNanos;
      long startCpuNanos = THREADS.getCurrentThreadCpuTime();
      Throwable failure = null;
      try {
        if (condition.holds()) {
          return;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        failure = e;
      } catch (Exception | AssertionError e) {
        if (!meansNotYet.test(e)) {
          throw e instanceof AssertionError error
              ? error
              : new AssertionError("Failed while waiting for: " + what + " (" + e + ")", e);
        }
        failure = e;
      }
      boolean interrupted = Thread.currentThread().isInterrupted();
      if (interrupted || waitedNanos >= timeout.toNanos() * PATIENCE) {
        throw new IllegalStateException(
            "%s after %d ms waiting for: %s%s"
                .formatted(
                    interrupted ? "Interrupted" : "Timed out",
                    TimeUnit.NANOSECONDS.toMillis(waitedNanos),
                    what,
                    failure == null ? "" : " (" + failure + ")"),
            failure);
      }
      // A long wait or an expensive condition must leave the CPU to what it is waiting for. Most
      // conditions send a request, whose cost is in other threads.
      long backoffNanos = Math.min(waitedNanos / 16, maxBackoffNanos);
      long pauseNanos =
          Math.max(backoffNanos, 4 * (THREADS.getCurrentThreadCpuTime() - startCpuNanos));
      LockSupport.parkNanos(Math.max(MIN_PAUSE_NANOS, Math.min(pauseNanos, MAX_PAUSE_NANOS)));
    }
  }
}
