package io.castellan.server.lane;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Turns Ctrl-C and SIGTERM into an interrupt of the thread that has created it, and delays the
 * JVM's exit until it is closed. A thread that takes too long is interrupted once more, and then
 * abandoned.
 */
public final class ShutdownInterrupt implements AutoCloseable {
  private static final long GRACE_MS = 3_000;

  private final Thread owner = Thread.currentThread();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread hook = new Thread(this::interruptOwner, "command-shutdown-hook");

  public ShutdownInterrupt() {
    Runtime.getRuntime().addShutdownHook(hook);
  }

  private void interruptOwner() {
    try {
      boolean done = closed.getCount() == 0;
      for (int i = 0; i < 2 && !done; i++) {
        owner.interrupt();
        done = closed.await(GRACE_MS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closed.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      // The hook is running, and ends now.
    }
  }
}
