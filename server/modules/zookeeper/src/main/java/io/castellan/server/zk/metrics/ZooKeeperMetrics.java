package io.castellan.server.zk.metrics;

import io.castellan.server.metrics.MetricRegistry;

/** All metrics of one ZooKeeper server, grouped by the thread that updates them. */
public final class ZooKeeperMetrics {
  private final MetricRegistry registry = new MetricRegistry();
  private final ZkRequestProcessingMetrics requestProcessing =
      new ZkRequestProcessingMetrics(registry);
  private final ZkThrottleMetrics throttles = new ZkThrottleMetrics(registry);
  private final ZkTxnLogMetrics txnLog = new ZkTxnLogMetrics(registry);
  private final ZkSnapshotMetrics snapshots = new ZkSnapshotMetrics(registry);
  private final AdminServerMetrics admin = new AdminServerMetrics(registry);
  private final ZkConnectionMetrics connections = new ZkConnectionMetrics(registry);
  private final QuorumMetrics quorum = new QuorumMetrics(registry);

  /** Returns the registry of all metrics, which must be read on the ensemble lane. */
  public MetricRegistry registry() {
    return registry;
  }

  /** Resets all metrics, as {@code srst} does. Call on the ensemble lane. */
  public void reset() {
    registry.reset();
    connections.responseSizes().reset();
  }

  public ZkRequestProcessingMetrics requestProcessing() {
    return requestProcessing;
  }

  public ZkThrottleMetrics throttles() {
    return throttles;
  }

  public ZkTxnLogMetrics txnLog() {
    return txnLog;
  }

  public ZkSnapshotMetrics snapshots() {
    return snapshots;
  }

  public AdminServerMetrics admin() {
    return admin;
  }

  public ZkConnectionMetrics connections() {
    return connections;
  }

  public QuorumMetrics quorum() {
    return quorum;
  }
}
