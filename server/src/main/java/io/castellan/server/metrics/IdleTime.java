package io.castellan.server.metrics;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;

/**
 * Measures the idle time of a set of threads as elapsed time minus CPU time. Immutable and
 * thread-safe.
 */
public final class IdleTime {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private final List<Long> threadIds;
  private final long begunNanos = System.nanoTime();
  private final long workedBefore;

  /**
   * Starts measuring.
   *
   * @param threadIds the threads, which must stay alive while this object is in use
   */
  public IdleTime(List<Long> threadIds) {
    this.threadIds = List.copyOf(threadIds);
    this.workedBefore = workedNanos();
  }

  /** Returns the average idle time per thread, which grows no faster than elapsed time. */
  public long nanos() {
    long passed = System.nanoTime() - begunNanos;
    return Math.max(0, passed - (workedNanos() - workedBefore) / Math.max(1, threadIds.size()));
  }

  private long workedNanos() {
    long worked = 0;
    for (long id : threadIds) {
      worked += Math.max(0, THREADS.getThreadCpuTime(id)); // -1 for a terminated thread
    }
    return worked;
  }
}
