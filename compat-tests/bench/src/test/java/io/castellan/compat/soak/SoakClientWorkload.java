package io.castellan.compat.soak;

import io.castellan.testing.Await;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** A client that runs on its own thread until it is stopped or finds a violation. */
abstract class SoakClientWorkload {
  private final String name;
  private final AtomicLong completed = new AtomicLong();
  private final CompletableFuture<Void> outcome = new CompletableFuture<>();
  private volatile boolean stopping;

  SoakClientWorkload(String name) {
    this.name = name;
  }

  /** Runs the client until {@link #isStopping}. Any exception fails the test. */
  abstract void run() throws Exception;

  final void start() {
    new Thread(
            () -> {
              try {
                run();
                outcome.complete(null);
              } catch (Exception | AssertionError e) {
                fail(e);
              }
            },
            name)
        .start();
  }

  final String name() {
    return name;
  }

  /** Returns the number of acknowledged or verified operations. */
  final long completed() {
    return completed.get();
  }

  final void countCompleted() {
    completed.incrementAndGet();
  }

  final boolean isStopping() {
    return stopping;
  }

  final void fail(Throwable cause) {
    outcome.completeExceptionally(new AssertionError(name + " failed: " + cause, cause));
  }

  /**
   * Waits for a condition.
   *
   * @throws java.util.concurrent.CompletionException if this workload has failed
   */
  final void await(String description, Await.Condition condition) {
    Await.until(
        name + " " + description,
        SoakCluster.RECOVERY_TIMEOUT,
        () -> outcome.isCompletedExceptionally() || condition.holds());
    outcome.getNow(null);
  }

  /** Asks the client to finish its outstanding operations, and waits until it has. */
  final void stop() {
    stopping = true;
    await("to stop", outcome::isDone);
  }
}
