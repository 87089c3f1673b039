package io.castellan.server.zk.zab;

/**
 * The configuration of the leader role.
 *
 * @param timeouts the quorum timeouts
 * @param forceSnapshotSync whether every learner is synced with SNAP ({@code
 *     zookeeper.forceSnapshotSync})
 * @param standaloneEnabled whether a single voter means standalone mode, so that a reconfig must
 *     leave at least two
 * @param multiAddressEnabled whether a server may have more than one address (ZOOKEEPER-3188)
 * @param maxTimeToWaitForEpochMs the time allowed for a quorum to agree on the epoch; negative to
 *     use {@code initLimit}
 * @param syncLimits the limits on concurrent observer syncs
 */
public record ZabLeaderConfig(
    QuorumTimeouts timeouts,
    boolean forceSnapshotSync,
    boolean standaloneEnabled,
    boolean multiAddressEnabled,
    long maxTimeToWaitForEpochMs,
    ObserverSyncLimits syncLimits) {
  /**
   * Creates a leader config with Apache ZooKeeper's defaults for the options that are not passed.
   */
  public ZabLeaderConfig(
      QuorumTimeouts timeouts, boolean forceSnapshotSync, boolean standaloneEnabled) {
    this(timeouts, forceSnapshotSync, standaloneEnabled, false, -1, ObserverSyncLimits.DEFAULT);
  }

  /**
   * Returns the time allowed for a quorum to send ACKEPOCH, which never exceeds {@code initLimit}.
   */
  long discoveryTimeoutMs() {
    return maxTimeToWaitForEpochMs < 0
        ? timeouts.initMs()
        : Math.min(maxTimeToWaitForEpochMs, timeouts.initMs());
  }
}
