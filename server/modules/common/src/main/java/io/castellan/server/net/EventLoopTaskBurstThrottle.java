package io.castellan.server.net;

import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jctools.queues.MpscUnboundedArrayQueue;

/**
 * Runs tasks on an event loop in order, a few at a time and interleaved with the loop's other work.
 * This keeps a burst of thousands of tasks, such as a watch event for every connection, from
 * delaying that other work. Thread-safe.
 *
 * <p>Tasks accumulate until {@link #flush} is called, so that the event loop is woken once per
 * burst instead of once per task.
 */
public final class EventLoopTaskBurstThrottle implements Executor {
  /**
   * The number of queued tasks that this executor runs before it yields the event loop. The number
   * is small so that socket I/O is not delayed: Netty may run 64 such batches before it polls the
   * sockets again.
   */
  static final int BATCH = 2;

  private static final int CHUNK = 256;

  private final EventLoop loop;
  private final MpscUnboundedArrayQueue<Runnable> tasks = new MpscUnboundedArrayQueue<>(CHUNK);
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
    // Schedule another batch for the remaining tasks, including any that were queued while this
    // batch was pending or running.
    flush();
  }
}
