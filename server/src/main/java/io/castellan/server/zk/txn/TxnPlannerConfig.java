package io.castellan.server.zk.txn;

import io.castellan.server.config.ZooRequestLimits;

/**
 * The configuration that affects how transactions are prepared.
 *
 * @param closeSessionTxnEnabled whether a closeSession transaction lists the session's ephemerals
 *     ({@code zookeeper.closeSessionTxn.enabled}, ZOOKEEPER-3145)
 * @param reconfigEnabled whether dynamic reconfiguration is enabled
 * @param enforceQuota whether quotas are checked ({@code zookeeper.enforceQuota}, ZOOKEEPER-3301)
 * @param limits the limits on the work that one request may cause
 */
public record TxnPlannerConfig(
    boolean closeSessionTxnEnabled,
    boolean reconfigEnabled,
    boolean enforceQuota,
    ZooRequestLimits limits) {
  /** Apache ZooKeeper's defaults. */
  public static final TxnPlannerConfig DEFAULT =
      new TxnPlannerConfig(true, false, false, ZooRequestLimits.DEFAULT);
}
