package io.castellan.server.zk.txn;

import io.castellan.server.config.ZkRequestLimits;

/**
 * The configuration that affects how transactions are prepared.
 *
 * @param closeSessionTxnEnabled whether a closeSession transaction lists the session's ephemerals
 *     ({@code zookeeper.closeSessionTxn.enabled}, ZOOKEEPER-3145)
 * @param reconfigEnabled whether dynamic reconfiguration is enabled
 * @param enforceQuota whether quotas are checked ({@code zookeeper.enforceQuota}, ZOOKEEPER-3301)
 * @param limits the limits on the work that one request may cause
 */
public record ZkTxnPreparerConfig(
    boolean closeSessionTxnEnabled,
    boolean reconfigEnabled,
    boolean enforceQuota,
    ZkRequestLimits limits) {
  /** The transaction preparation options that match Apache ZooKeeper's defaults. */
  public static final ZkTxnPreparerConfig DEFAULT =
      new ZkTxnPreparerConfig(true, false, false, ZkRequestLimits.DEFAULT);
}
