package io.castellan.server.kafka.broker;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Lets the thread that starts or stops the broker wait for work on a lane. */
final class FutureAwaiter {
  private FutureAwaiter() {}

  /** Returns the future's result, or throws the exception that failed it. */
  static <T> T await(CompletableFuture<T> future) throws Exception {
    try {
      return future.get();
    } catch (ExecutionException | CompletionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }
}
