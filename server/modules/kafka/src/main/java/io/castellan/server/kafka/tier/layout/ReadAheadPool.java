package io.castellan.server.kafka.tier.layout;

import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The threads that download ahead of the readers. They end when they are idle. Thread-safe. */
final class ReadAheadPool implements Executor {
  /** They mostly wait: a segment of 1 MiB takes two requests, one after the other. */
  private static final int THREADS = 32;

  private static final int IDLE_WAIT_SECONDS = 5;

  private final Executor threads = BlockingTaskThreadPools.pool("remote-read-ahead", THREADS);

  /** Each task that is queued or running holds a permit. */
  private final Semaphore permits = new Semaphore(Integer.MAX_VALUE);

  @Override
  public void execute(Runnable task) {
    permits.acquireUninterruptibly();
    threads.execute(() -> {
      try {
        task.run();
      } finally {
        permits.release();
      }
    });
  }

  /** Waits for a short time until no task can change a file any more. */
  void awaitIdle() {
    try {
      if (permits.tryAcquire(Integer.MAX_VALUE, IDLE_WAIT_SECONDS, TimeUnit.SECONDS)) {
        permits.release(Integer.MAX_VALUE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
