package io.castellan.server.balance.core;

import java.util.List;

/**
 * A file system of a broker, with the online log directories on it.
 *
 * @param openPaths the directories that are not cordoned
 * @param totalBytes its size, or {@link ClusterLoad#UNLIMITED}
 * @param foreignBytes what is neither free nor a log: other files, reserved blocks, and deleted
 *     logs whose files remain
 * @param otherBytes the size of its logs that are not among the partitions, such as AMQP's
 * @param mayBeShared whether it is too empty to tell from another disk of the broker
 */
public record Disk(
    List<String> paths,
    List<String> openPaths,
    long totalBytes,
    long foreignBytes,
    long otherBytes,
    boolean mayBeShared) {
  /**
   * Logs may always have this much of what other files leave, or a crowded laptop could move
   * nothing.
   */
  private static final double MIN_BUDGET = 0.02;

  public boolean isOpen() {
    return !openPaths.isEmpty();
  }

  public boolean hasSize() {
    return totalBytes != ClusterLoad.UNLIMITED;
  }

  /** Returns the size of the logs at which the disk reaches a limit. */
  public long budgetBytes(double maxUse) {
    return (long)
        Math.max(
            maxUse * totalBytes - foreignBytes, MIN_BUDGET * maxUse * (totalBytes - foreignBytes));
  }

  /** Returns how full the disk is with logs of this size, from 0 to 1. */
  public double use(long logBytes) {
    return (double) (foreignBytes + logBytes) / totalBytes;
  }

  public String name() {
    return String.join(",", paths);
  }
}
