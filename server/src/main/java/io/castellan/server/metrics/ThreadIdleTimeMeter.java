package io.castellan.server.metrics;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;

/**
 * Measures the idle time of a set of threads as elapsed time minus CPU time. Immutable and
 * thread-safe.
 */
public final class ThreadIdleTimeMeter {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private final List<Long> threadIds;
  private final long startNanos = System.nanoTime();
  private final long initialCpuNanos;

  /**
   * Starts measuring the idle time of some threads.
   *
   * @param threadIds the threads, which must stay alive while this object is in use
   */
  public ThreadIdleTimeMeter(List<Long> threadIds) {
    this.threadIds = List.copyOf(threadIds);
    this.initialCpuNanos = cpuNanos();
  }

  /**
   * Returns the average time that each thread has not been using the CPU since measuring started,
   * in nanoseconds.
   */
  public long nanos() {
    long elapsed = System.nanoTime() - startNanos;
    return Math.max(0, elapsed - (cpuNanos() - initialCpuNanos) / Math.max(1, threadIds.size()));
  }

  private long cpuNanos() {
    long total = 0;
    for (long id : threadIds) {
      // getThreadCpuTime returns -1 for a terminated thread.
      total += Math.max(0, THREADS.getThreadCpuTime(id));
    }
    return total;
  }
}
