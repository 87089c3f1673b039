package io.castellan.testing;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Holds the lock of {@link RealTimers} for the marked class or method. */
final class RealTimersLock implements BeforeAllCallback, BeforeEachCallback {
  private static final int RUNNING = 0;

  /** Held while waiting, so that a JVM with many marked tests cannot keep another one out. */
  private static final int NEXT = 1;

  private static final MachineLocks LOCKS = new MachineLocks("timers");
  private static final AtomicLong WAITED_NANOS = new AtomicLong();

  /** Returns how long this JVM has waited for the lock so far. */
  static long waitedNanos() {
    return WAITED_NANOS.get();
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    beforeEach(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) throws Exception {
    // A method sees the entries of its class. JUnit closes an entry when its owner ends.
    ExtensionContext.Store store = context.getStore(ExtensionContext.Namespace.GLOBAL);
    if (store.get(RealTimers.class) == null) {
      lock(NEXT);
      try {
        lock(RUNNING);
      } finally {
        LOCKS.unlock(NEXT);
      }
      store.put(RealTimers.class, (AutoCloseable) () -> LOCKS.unlock(RUNNING));
    }
  }

  private static void lock(int number) {
    long originNanos = System.nanoTime() - WAITED_NANOS.get();
    // The holder's own timeouts end this wait.
    Await.strictly(
        "another test with real timers to end",
        Duration.ofDays(1),
        () -> {
          WAITED_NANOS.set(System.nanoTime() - originNanos);
          return LOCKS.tryLock(number);
        });
  }
}
