package io.castellan.server.zk.ensemble;

/**
 * Limits on concurrent observer syncs, so that observers cannot delay voters. Follower syncs are
 * never limited.
 *
 * @param snapshots the limit for SNAP syncs ({@code leader.maxConcurrentSnapSyncs})
 * @param diffs the limit for DIFF and TRUNC syncs ({@code leader.maxConcurrentDiffSyncs})
 */
public record SyncLimits(int snapshots, int diffs) {
  /** Apache ZooKeeper's defaults. */
  public static final SyncLimits STOCK = new SyncLimits(10, 100);

  int of(SyncPlan.Kind kind) {
    return kind == SyncPlan.Kind.SNAP ? snapshots : diffs;
  }
}
