package io.castellan.server.net;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the accepted connections of all listeners together, so that they cannot take the file
 * descriptors that the disk and the cluster need. Thread-safe.
 *
 * <p>Connections get what is left of the process's limit after a reserve for outgoing connections
 * and all files but log segments, the segment files that are open, and room for more of those. The
 * last three small steps are each open to one more {@link Priority}. If the logs outgrow their room
 * while connections hold the rest, they close their least recently used files; see {@link
 * #isExhausted}.
 */
public final class DescriptorBudget {
  /** Who may still connect when descriptors run short, lowest first. */
  public enum Priority {
    CLIENT,

    /** A listener that brokers use for each other, where the broker has several. */
    INTER_BROKER,

    /**
     * One of the first few connections of any listener: a leak on one port does not shut health
     * checks and brokers' ZooKeeper sessions out of the others.
     */
    QUIET_LISTENER,

    /** ZooKeeper's quorum and election ports. */
    QUORUM
  }

  /** Up to how many connections a listener counts as quiet. */
  static final int QUIET_CONNECTIONS = 8;

  /** Jars, listening sockets, snapshots, transaction logs, checkpoints, outgoing connections. */
  private static final int MIN_RESERVE = 96;

  /** Event loops grow with the cores, and each has up to three descriptors. */
  private static final int RESERVE_PER_CORE = 4;

  private static final int MAX_EXTRA_RESERVE = 4096;
  private static final int MAX_LOG_GROWTH = 8192;
  private static final int MIN_STEP = 16;
  private static final int MAX_STEP = 256;

  /** Under an absurdly low limit the server is still reachable. */
  private static final int MIN_CLIENTS = 16;

  private final long processLimit;
  private final int cores;
  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicInteger logFiles = new AtomicInteger();

  /** Loaded on first use, so that binding a port does not wait for the MXBean. */
  private static final class OfProcess {
    static final DescriptorBudget BUDGET =
        new DescriptorBudget(readLimit(), Runtime.getRuntime().availableProcessors());

    private static long readLimit() {
      long limit =
          ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
              ? unix.getMaxFileDescriptorCount()
              : -1;
      return limit > 0 ? limit : Integer.MAX_VALUE;
    }
  }

  DescriptorBudget(long processLimit, int cores) {
    this.processLimit = processLimit;
    this.cores = cores;
  }

  /** The budget that all servers of this process share. */
  public static DescriptorBudget ofProcess() {
    return OfProcess.BUDGET;
  }

  /** Log segments have opened so many files, or closed them if it is negative. */
  public void addLogFiles(int descriptors) {
    logFiles.addAndGet(descriptors);
  }

  /** Whether log files and connections together have begun to use the reserve. */
  public boolean isExhausted() {
    return (long) connections.get() + logFiles.get() > processLimit - reserve();
  }

  /** Counts a connection until {@link #release}, unless there are too many for its priority. */
  boolean tryAcquire(Priority priority) {
    if (connections.incrementAndGet() > maxConnections(priority)) {
      release();
      return false;
    }
    return true;
  }

  void release() {
    connections.decrementAndGet();
  }

  private long reserve() {
    return MIN_RESERVE
        + (long) RESERVE_PER_CORE * cores
        + Math.min(processLimit / 32, MAX_EXTRA_RESERVE);
  }

  long maxConnections(Priority priority) {
    long logs = logFiles.get() + Math.min(processLimit / 8, MAX_LOG_GROWTH);
    long step = Math.max(MIN_STEP, Math.min(processLimit / 128, MAX_STEP));
    long clients = Math.max(MIN_CLIENTS, processLimit - reserve() - logs - 3 * step);
    return switch (priority) {
      case CLIENT -> clients;
      case INTER_BROKER -> clients + step;
      case QUIET_LISTENER -> clients + 2 * step;
      case QUORUM -> clients + 3 * step;
    };
  }

  int connections() {
    return connections.get();
  }

  long processLimit() {
    return processLimit;
  }
}
