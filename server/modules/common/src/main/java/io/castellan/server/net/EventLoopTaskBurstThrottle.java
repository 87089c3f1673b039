package io.castellan.server.net;

import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;

/**
 * Runs tasks on an event loop in order, in batches, between which the loop polls its sockets. This
 * keeps a burst of thousands of tasks, such as a watch event for every connection, from delaying
 * that other work. Thread-safe.
 *
 * <p>Tasks accumulate until {@link #flush} is called, so that the event loop is woken once per
 * burst instead of once per task.
 */
public final class EventLoopTaskBurstThrottle implements Executor {
  /**
   * The number of tasks that run before the loop polls its sockets: a few milliseconds of socket
   * writes. Each poll finds the requests of the watchers that were just notified, and the remaining
   * watchers wait for those. The limit is therefore a count: a time limit would poll most often
   * when the server is slowest, such as just after its start.
   */
  static final int BATCH = 512;

  private static final int CHUNK = 256;

  private final EventLoop loop;
  private final MpscUnboundedAtomicArrayQueue<Runnable> tasks =
      new MpscUnboundedAtomicArrayQueue<>(CHUNK);
  private final AtomicBoolean scheduled = new AtomicBoolean();

  /** Creates an executor that runs its tasks on {@code loop}. */
  public EventLoopTaskBurstThrottle(EventLoop loop) {
    this.loop = loop;
  }

  /**
   * Queues a task. It runs after the next {@link #flush}, or earlier if the queue is already being
   * drained.
   */
  @Override
  public void execute(Runnable task) {
    tasks.offer(task);
  }

  /** Starts running the queued tasks. They are dropped if the loop has shut down. */
  public void flush() {
    if (!tasks.isEmpty() && scheduled.compareAndSet(false, true)) {
      try {
        loop.execute(this::runBatch);
      } catch (RejectedExecutionException eventLoopEnded) {
        tasks.clear();
      }
    }
  }

  private void runBatch() {
    for (int i = 0; i < BATCH; i++) {
      Runnable task = tasks.poll();
      if (task == null) {
        break;
      }
      task.run();
    }
    scheduled.set(false);
    // The remaining tasks include any that were queued while this batch was pending or running.
    if (!tasks.isEmpty() && scheduled.compareAndSet(false, true)) {
      // Unlike execute(), schedule() lets the event loop poll its sockets before the task runs.
      loop.schedule(this::runBatch, 0, TimeUnit.NANOSECONDS);
    }
  }
}
