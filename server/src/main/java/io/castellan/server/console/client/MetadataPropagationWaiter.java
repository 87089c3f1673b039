package io.castellan.server.console.client;

import io.castellan.server.console.common.ConsoleException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Waits until a change is visible. Brokers learn of a change shortly after it is acknowledged, so
 * the page that follows an action could otherwise show the old state.
 */
public final class MetadataPropagationWaiter {
  private static final long POLL_INTERVAL_MS = 25;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private MetadataPropagationWaiter() {}

  /** Returns when the condition holds, or after two seconds. */
  public static void await(BooleanSupplier isVisible) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    try {
      while (!isVisible.getAsBoolean() && System.nanoTime() - deadline < 0) {
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ConsoleException cannotRead) {
      // The change itself has succeeded, even if this user may not read the result.
    }
  }
}
