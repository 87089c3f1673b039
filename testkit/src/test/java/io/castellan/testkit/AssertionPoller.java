package io.castellan.testkit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.function.Executable;

final class AssertionPoller {
  private AssertionPoller() {}

  /**
   * Retries an assertion until it passes. If it still fails when the timeout expires, throws its
   * last AssertionError.
   */
  static void eventually(int timeoutSeconds, Executable assertion) throws Throwable {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
    while (true) {
      try {
        assertion.execute();
        return;
      } catch (AssertionError notYet) {
        if (System.nanoTime() > deadline) {
          throw notYet;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
      }
    }
  }
}
