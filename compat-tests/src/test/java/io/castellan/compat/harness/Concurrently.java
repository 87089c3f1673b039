package io.castellan.compat.harness;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntConsumer;

/** Starts nodes at the same time, as they must if none is ready before a quorum is up. */
public final class Concurrently {
  private Concurrently() {}

  /** Starts each node on a thread of its own. Waits for all of them, even if one fails. */
  public static void start(Collection<Integer> ids, IntConsumer start) {
    try {
      CompletableFuture.allOf(
              ids.stream()
                  .map(id ->
                      CompletableFuture.runAsync(
                          () -> start.accept(id),
                          task -> new Thread(task, "start-node-" + id).start()))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
