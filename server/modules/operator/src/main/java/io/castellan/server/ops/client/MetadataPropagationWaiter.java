package io.castellan.server.ops.client;

import io.castellan.server.ops.OperationException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Waits until an admin operation is reflected in the brokers' metadata. Brokers learn of an update
 * shortly after it is acknowledged, so the next page or command could otherwise show the old state.
 */
public final class MetadataPropagationWaiter {
  private static final long POLL_INTERVAL_MS = 25;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private MetadataPropagationWaiter() {}

  /** Blocks until the given condition is true, for at most two seconds. */
  public static void await(BooleanSupplier isVisible) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    try {
      while (!isVisible.getAsBoolean() && System.nanoTime() - deadline < 0) {
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (OperationException cannotRead) {
      // Ignore the failed read. The update has already succeeded, and this user may lack permission
      // to read the result.
    }
  }
}
