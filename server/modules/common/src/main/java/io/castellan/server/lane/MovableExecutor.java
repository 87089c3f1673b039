package io.castellan.server.lane;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of one object on the lane that currently owns the object. Ownership can be
 * transferred to another lane without reordering the tasks. Thread-safe unless noted otherwise.
 *
 * <p>Submitting tasks directly to the current lane would reorder them: a task could still be queued
 * on the old lane when a later one runs on the new lane. Tasks therefore wait in this executor's
 * own queue, and the lane only receives a request to run the next one. The old lane ignores such
 * requests after a transfer, and the transfer issues new ones for all waiting tasks.
 */
public final class MovableExecutor implements Executor {
  /** The queued tasks, or null if this executor can never move to another lane. */
  private final @Nullable Queue<Runnable> tasks;

  private volatile Lane lane;

  /**
   * The task that must run first after this executor has moved to another lane. Null once that task
   * has started.
   */
  private volatile @Nullable Runnable firstTask;

  private MovableExecutor(Lane lane, @Nullable Queue<Runnable> tasks) {
    this.lane = lane;
    this.tasks = tasks;
  }

  /**
   * Creates an executor that can later move to another lane. The lanes that it uses must never run
   * tasks on the submitting thread.
   */
  public static MovableExecutor startingOn(Lane lane) {
    return new MovableExecutor(lane, new ConcurrentLinkedQueue<>());
  }

  /** Creates an executor that is never transferred, and passes its tasks straight to the lane. */
  public static MovableExecutor fixedTo(Lane lane) {
    return new MovableExecutor(lane, null);
  }

  /** Returns whether the executor was created by {@link #fixedTo}. */
  public boolean isFixed() {
    return tasks == null;
  }

  /** Returns the owning lane. Off that lane, the result may be outdated at once. */
  public Lane lane() {
    return lane;
  }

  /** Returns whether the calling thread may access the object that this executor serves. */
  public boolean isOwner() {
    return lane.isOwner() && firstTask == null;
  }

  @Override
  public void execute(Runnable task) {
    Runnable laneTask = register(task);
    lane.execute(laneTask);
  }

  /** Submits a task that may block; see {@link Lane#executeOnLaneThread}. */
  public void executeOnLaneThread(Runnable task) {
    Runnable laneTask = register(task);
    lane.executeOnLaneThread(laneTask);
  }

  /**
   * Queues a task and returns the runnable that the caller must then submit to {@link #lane}. The
   * caller must read the lane after this call, so that a concurrent transfer is seen by the caller
   * or sees the task.
   */
  public Runnable register(Runnable task) {
    if (tasks == null) {
      return task;
    }
    tasks.add(task);
    return this::runNext;
  }

  /** Schedules a task on whichever lane is the owner when it is due. Call only on the lane. */
  public ScheduledTaskHandle schedule(long delayMs, Runnable task) {
    return lane.schedule(delayMs, tasks == null ? task : () -> execute(task));
  }

  /**
   * Makes another lane the owner. Call only on the current lane, and do not access the object
   * afterwards.
   *
   * @param first runs on the new lane before any other task
   */
  public void transferTo(Lane next, Runnable first) {
    lane.assertOwner();
    if (tasks == null) {
      throw new IllegalStateException("The executor is fixed to lane " + lane.name());
    }
    firstTask = first;
    lane = next;
    for (int remaining = tasks.size() + 1; remaining > 0; remaining--) {
      next.execute(this::runNext);
    }
  }

  private void runNext() {
    if (tasks == null || !lane.isOwner()) {
      return;
    }
    Runnable task = firstTask;
    if (task != null) {
      firstTask = null;
    } else {
      task = tasks.poll();
    }
    if (task != null) {
      task.run();
    }
  }
}
