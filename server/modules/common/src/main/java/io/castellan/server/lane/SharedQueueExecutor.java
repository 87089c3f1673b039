package io.castellan.server.lane;

import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An executor with one queue shared by several stateless lanes. Each lane takes the next task when
 * it is free. A task that blocks on disk I/O therefore delays no other task, as long as some lane
 * is idle. Thread-safe.
 */
public final class SharedQueueExecutor implements Executor {
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  /** The idle lanes, most recently used first, so that further threads start only under load. */
  private final Deque<Lane> idle;

  /**
   * Creates an executor that runs its tasks on the given lanes. The lanes must be started and must
   * not be used for other work.
   */
  public SharedQueueExecutor(LaneGroup lanes) {
    idle = new ConcurrentLinkedDeque<>(lanes.all());
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    dispatchToIdleLane();
  }

  private void dispatchToIdleLane() {
    Lane lane = idle.poll();
    if (lane != null) {
      lane.execute(() -> drain(lane));
    }
  }

  private void drain(Lane lane) {
    @Nullable Runnable task;
    while ((task = tasks.poll()) != null) {
      task.run();
    }
    idle.addFirst(lane);
    if (!tasks.isEmpty()) {
      // A task may have been queued while all lanes were busy, just before this lane became idle.
      // Dispatch such a task now.
      dispatchToIdleLane();
    }
  }
}
