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
 */
public record Disk(
    List<String> paths,
    List<String> openPaths,
    long totalBytes,
    long foreignBytes,
    long otherBytes,
    Sharing sharing) {
  /** Which other disks are the same volume. */
  public enum Sharing {
    NONE,
    /** It is too empty to tell from another disk of the broker. */
    UNKNOWN,
    /**
     * All of the cluster's, as on a laptop. No plan can avoid or relieve that volume, so the limit
     * applies to the space that its other files leave.
     */
    ALL
  }

  /** Logs may always have this much of what other files leave, so that small ones can move. */
  private static final double MIN_BUDGET = 0.02;

  public boolean isOpen() {
    return !openPaths.isEmpty();
  }

  public boolean mayBeShared() {
    return sharing == Sharing.UNKNOWN;
  }

  boolean isOnlyVolume() {
    return sharing == Sharing.ALL;
  }

  public boolean hasSize() {
    return totalBytes != ClusterLoad.UNLIMITED;
  }

  /** Returns the size of the logs at which the disk reaches a limit. */
  public long budgetBytes(double maxUse) {
    double ofTheRest = maxUse * (totalBytes - foreignBytes);
    return (long)
        (isOnlyVolume()
            ? ofTheRest
            : Math.max(maxUse * totalBytes - foreignBytes, MIN_BUDGET * ofTheRest));
  }

  /** Returns how full the disk is with logs of this size, from 0 to 1. */
  public double use(long logBytes) {
    return isOnlyVolume()
        ? (double) logBytes / Math.max(1, totalBytes - foreignBytes)
        : (double) (foreignBytes + logBytes) / totalBytes;
  }

  public String name() {
    return String.join(",", paths);
  }
}
