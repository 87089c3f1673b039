package io.castellan.server.lane;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A thread pool with a bounded queue, for independent tasks that block. Threads start on demand and
 * exit when idle. Thread-safe.
 */
public final class BoundedWorkerPool implements AutoCloseable {
  private static final int IDLE_SECONDS = 30;
  private static final int CLOSE_TIMEOUT_SECONDS = 5;

  private final ThreadPoolExecutor pool;

  /**
   * Creates a pool that has no threads yet.
   *
   * @param name the thread name prefix
   * @param queueCapacity how many tasks may wait for a thread
   */
  public BoundedWorkerPool(String name, int threads, int queueCapacity) {
    pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(queueCapacity),
            new DefaultThreadFactory(name, true));
    pool.allowCoreThreadTimeOut(true);
  }

  /** Submits a task. Returns false if the queue is full or the pool is closed. */
  public boolean tryExecute(Runnable task) {
    try {
      pool.execute(task);
      return true;
    } catch (RejectedExecutionException fullOrClosed) {
      return false;
    }
  }

  /** Changes the number of threads. Running tasks finish first. */
  public synchronized void resize(int threads) {
    pool.setMaximumPoolSize(Math.max(threads, pool.getCorePoolSize()));
    pool.setCorePoolSize(threads);
    pool.setMaximumPoolSize(threads);
  }

  /** Returns the number of tasks that wait for a thread. */
  public int queued() {
    return pool.getQueue().size();
  }

  /** Returns the share of the threads that run no task. */
  public double idleShare() {
    return Math.max(0, 1 - (double) pool.getActiveCount() / pool.getCorePoolSize());
  }

  /** Discards the waiting tasks, and lets the running ones end without an interrupt. */
  public void shutdown() {
    pool.shutdown();
    pool.getQueue().clear();
  }

  /** Discards the waiting tasks, interrupts the running ones, and waits briefly for them to end. */
  @Override
  public void close() {
    pool.shutdownNow();
    awaitTermination();
  }

  /** Waits briefly for the running tasks to end. */
  public void awaitTermination() {
    try {
      pool.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
