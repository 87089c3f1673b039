package io.castellan.server.metrics;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Measures the idle time of a set of threads as elapsed time minus CPU time. Thread-safe. */
public final class ThreadIdleTimeMeter {
  /**
   * The minimum length of the time window over which {@link #recentRatio} computes the idle ratio
   * of the threads. The window is shorter only right after the threads have started.
   */
  private static final long MIN_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
  private final Supplier<List<Long>> threadIds;
  private final int threadCount;
  private final long startNanos;
  private ThreadUtilizationSample periodStart = new ThreadUtilizationSample(0, 0);
  private ThreadUtilizationSample nextPeriodStart = periodStart;

  /**
   * Creates a meter for the idle time of some threads.
   *
   * @param threadIds supplies the threads that have started, which must stay alive while this
   *     object is in use
   * @param threadCount the number of threads, including those that have not started and count as
   *     idle
   * @param startNanos the {@link System#nanoTime} before the threads started
   */
  public ThreadIdleTimeMeter(Supplier<List<Long>> threadIds, int threadCount, long startNanos) {
    this.threadIds = threadIds;
    this.threadCount = threadCount;
    this.startNanos = startNanos;
  }

  /**
   * Returns how long the threads have been idle (not using the CPU) since they started, averaged
   * over the threads.
   */
  public ThreadUtilizationSample sinceStart() {
    long cpuNanos = 0;
    for (long id : threadIds.get()) {
      // getThreadCpuTime returns -1 for a terminated thread.
      cpuNanos += Math.max(0, threads.getThreadCpuTime(id));
    }
    long elapsed = System.nanoTime() - startNanos;
    return new ThreadUtilizationSample(
        Math.max(0, elapsed - cpuNanos / Math.max(1, threadCount)), elapsed);
  }

  /**
   * Returns the fraction of time, from 0 to 1, that the threads have been idle recently. The
   * measurement runs from an earlier call to this method until now.
   */
  public synchronized double recentRatio() {
    ThreadUtilizationSample now = sinceStart();
    if (now.elapsedNanos() - nextPeriodStart.elapsedNanos() >= MIN_PERIOD_NANOS) {
      periodStart = nextPeriodStart;
      nextPeriodStart = now;
    }
    return new ThreadUtilizationSample(
            now.nanos() - periodStart.nanos(), now.elapsedNanos() - periodStart.elapsedNanos())
        .ratio();
  }
}
