package io.castellan.server.zk.zab;

/**
 * Limits on concurrent observer syncs, so that observers cannot delay voters. Follower syncs are
 * never limited.
 *
 * @param maxSnapSyncs the limit for SNAP syncs ({@code leader.maxConcurrentSnapSyncs})
 * @param maxDiffSyncs the limit for DIFF and TRUNC syncs ({@code leader.maxConcurrentDiffSyncs})
 */
public record ObserverSyncLimits(int maxSnapSyncs, int maxDiffSyncs) {
  /** Apache ZooKeeper's default limits on concurrent SNAP and DIFF syncs. */
  public static final ObserverSyncLimits DEFAULT = new ObserverSyncLimits(10, 100);

  int limitFor(LearnerSyncPlan.Kind kind) {
    return kind == LearnerSyncPlan.Kind.SNAP ? maxSnapSyncs : maxDiffSyncs;
  }
}
