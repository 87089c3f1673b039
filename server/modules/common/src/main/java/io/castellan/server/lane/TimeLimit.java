package io.castellan.server.lane;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Bounds the wait for a blocking task, even one that ignores interrupts, as on a hung disk. */
public final class TimeLimit {
  private TimeLimit() {}

  /** Runs a task on a daemon thread, which is interrupted and left behind if it takes too long. */
  public static <T> T call(long timeoutMs, Callable<T> task)
      throws IOException, InterruptedException, TimeoutException {
    FutureTask<T> result = new FutureTask<>(task);
    start(result);
    try {
      return result.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } finally {
      result.cancel(true);
    }
  }

  /** Runs a task on a daemon thread, which finishes it in the background if it takes too long. */
  public static void runOrDetach(long timeoutMs, Runnable task) {
    try {
      start(task).join(timeoutMs);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static Thread start(Runnable task) {
    Thread thread = new Thread(task, "time-limited");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }
}
