package io.castellan.testing;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Holds the lock of {@link RealTimers} for the marked class or method. */
final class RealTimersLock implements BeforeAllCallback, BeforeEachCallback {
  /** How many marked tests may run at once. Their locks have the numbers from 0. */
  private static final int SLOTS = Integer.getInteger("castellan.timer.slots", 1);

  /** Held while waiting, so that a JVM with many marked tests cannot keep another one out. */
  private static final int NEXT = 1000;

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
      lockOneOf(NEXT, 1);
      try {
        int slot = lockOneOf(0, SLOTS);
        store.put(RealTimers.class, (AutoCloseable) () -> LOCKS.unlock(slot));
      } finally {
        LOCKS.unlock(NEXT);
      }
    }
  }

  private static int lockOneOf(int first, int count) {
    AtomicInteger number = new AtomicInteger();
    long originNanos = System.nanoTime() - WAITED_NANOS.get();
    // The holder's own timeouts end this wait.
    Await.strictly(
        "another test with real timers to end",
        Duration.ofDays(1),
        () -> {
          WAITED_NANOS.set(System.nanoTime() - originNanos);
          number.set(first + (number.get() + 1) % count);
          return LOCKS.tryLock(number.get());
        });
    return number.get();
  }
}
