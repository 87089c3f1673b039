package io.castellan.server.zk.ensemble;

/**
 * The configuration of the leader role.
 *
 * @param times the quorum timeouts
 * @param forceSnapshot whether every learner is synced with SNAP ({@code
 *     zookeeper.forceSnapshotSync})
 * @param standaloneEnabled whether a single voter means standalone mode, so that a reconfig must
 *     leave at least two
 * @param severalAddresses whether a server may have more than one address (ZOOKEEPER-3188)
 * @param epochLimitMs the time allowed for a quorum to agree on the epoch; negative to use {@code
 *     initLimit}
 * @param syncLimits the limits on concurrent observer syncs
 */
public record LeadingSettings(
    EnsembleTimes times,
    boolean forceSnapshot,
    boolean standaloneEnabled,
    boolean severalAddresses,
    long epochLimitMs,
    SyncLimits syncLimits) {
  /** Uses Apache ZooKeeper's defaults for the remaining values. */
  public LeadingSettings(EnsembleTimes times, boolean forceSnapshot, boolean standaloneEnabled) {
    this(times, forceSnapshot, standaloneEnabled, false, -1, SyncLimits.STOCK);
  }

  /**
   * Returns the time allowed for a quorum to send ACKEPOCH, which never exceeds {@code initLimit}.
   */
  long discoveryMs() {
    return epochLimitMs < 0 ? times.initMs() : Math.min(epochLimitMs, times.initMs());
  }
}
