package io.castellan.server.zk.store;

/**
 * The options for writing the transaction log.
 *
 * @param preallocBytes the increment by which a file grows ({@code zookeeper.preAllocSize}); 0 or
 *     less disables preallocation
 * @param sizeLimitBytes the size after which the log rolls ({@code zookeeper.txnLogSizeLimitInKb});
 *     0 or less for no limit
 * @param forceSync whether entries are fsynced before they count as written ({@code
 *     zookeeper.forceSync})
 * @param fsyncWarnMs the fsync duration above which a warning is logged ({@code
 *     zookeeper.fsync.warningthresholdms})
 */
public record ZkTxnLogConfig(
    long preallocBytes, long sizeLimitBytes, boolean forceSync, long fsyncWarnMs) {
  /** The transaction log options that match Apache ZooKeeper's defaults. */
  public static final ZkTxnLogConfig DEFAULT = new ZkTxnLogConfig(64L << 20, -1, true, 1000);
}
