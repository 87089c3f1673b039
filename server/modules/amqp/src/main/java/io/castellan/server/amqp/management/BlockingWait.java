package io.castellan.server.amqp.management;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.lane.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for the broker, on a thread that may block. */
final class BlockingWait {
  /** Longer than the catalog retries a change, so that its reason reaches the client. */
  private static final long TIMEOUT_SECONDS = 35;

  private BlockingWait() {}

  /** Returns a future's result, or throws its {@link AmqpException} or an {@link ApiException}. */
  static <T> T result(CompletableFuture<T> future) {
    try {
      return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw ApiException.unavailable(
          "No response within "
              + TIMEOUT_SECONDS
              + " s. Check that a majority of the nodes is running");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ApiException.unavailable("The node is stopping");
    } catch (ExecutionException e) {
      Throwable cause = Failures.cause(e);
      throw cause instanceof RuntimeException unchecked
          ? unchecked
          : ApiException.unavailable(cause.toString());
    }
  }
}
