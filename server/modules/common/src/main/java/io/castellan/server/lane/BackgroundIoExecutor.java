package io.castellan.server.lane;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Runs low-priority, disk-heavy tasks one at a time. It starts only after no task has been
 * submitted for a while, and it pauses regularly to leave the disk to other work. Thread-safe.
 */
public final class BackgroundIoExecutor implements Executor {
  /** How long the executor runs tasks before it pauses to leave the disk to other work. */
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * How much longer the executor pauses than it works. After running tasks for a time t, it pauses
   * for t times this factor.
   */
  private static final int PAUSE_FACTOR = 4;

  private final Lane lane;
  private final int quietMs;

  // The following fields are accessed only on the lane.
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private long lastSubmitMs;

  /**
   * Creates an executor for background disk I/O.
   *
   * @param lane the lane that runs the tasks
   * @param quietMs how long no new task must have been submitted before the queued tasks start to
   *     run
   */
  public BackgroundIoExecutor(Lane lane, int quietMs) {
    this.lane = lane;
    this.quietMs = quietMs;
  }

  @Override
  public void execute(Runnable task) {
    lane.execute(() -> {
      if (waiting.isEmpty()) {
        lane.schedule(quietMs, this::runSlice);
      }
      waiting.add(task);
      lastSubmitMs = lane.clock().monotonicMs();
    });
  }

  private void runSlice() {
    long quietForMs = lane.clock().monotonicMs() - lastSubmitMs;
    if (quietForMs < quietMs) {
      lane.schedule(quietMs - quietForMs, this::runSlice);
      return;
    }
    long startNanos = lane.clock().nanoTime();
    long elapsedNanos = 0;
    Runnable task;
    while (elapsedNanos < SLICE_NANOS && (task = waiting.peek()) != null) {
      task.run();
      // Remove the task from the queue only after it has run. While the queue is not empty, newly
      // submitted tasks do not schedule a second run of this method.
      waiting.remove();
      elapsedNanos = lane.clock().nanoTime() - startNanos;
    }
    if (!waiting.isEmpty()) {
      lane.schedule(TimeUnit.NANOSECONDS.toMillis(elapsedNanos * PAUSE_FACTOR), this::runSlice);
    }
  }
}
