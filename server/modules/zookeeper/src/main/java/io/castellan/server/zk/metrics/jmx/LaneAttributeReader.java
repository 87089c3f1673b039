package io.castellan.server.zk.metrics.jmx;

import io.castellan.server.lane.Lane;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Lets a JMX client thread read lane-owned state and wait for the result. Must not be called on the
 * lane itself.
 */
final class LaneAttributeReader {
  private static final long TIMEOUT_SECONDS = 10;

  private final Lane lane;

  LaneAttributeReader(Lane lane) {
    this.lane = lane;
  }

  /**
   * Runs the supplier on the lane and returns its result.
   *
   * @throws IllegalStateException if the supplier throws or the lane does not run it in time
   */
  <T> T read(Supplier<T> onLane) {
    CompletableFuture<T> result = new CompletableFuture<>();
    lane.execute(() -> {
      try {
        result.complete(onLane.get());
      } catch (RuntimeException e) {
        // Pass the exception to the JMX thread, because an uncaught exception on the lane would
        // stop the server.
        result.completeExceptionally(e);
      }
    });
    try {
      return result.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          "Lane "
              + lane.name()
              + " is busy and did not run the JMX request within "
              + TIMEOUT_SECONDS
              + " s",
          e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }
}
