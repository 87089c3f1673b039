package io.castellan.server.zk.metrics;

import static io.castellan.server.metrics.SummaryMetric.Detail.BASIC;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SummaryMetric;

/**
 * The snapshot and startup recovery metrics. Owned by the thread that starts the server, and
 * afterwards by the snapshot lane.
 */
public final class ZkSnapshotMetrics {
  private final SummaryMetric recoveryMs;
  private final SummaryMetric snapshotLoadMs;
  private final SummaryMetric txnsLoadMs;
  private final SummaryMetric txnsLoaded;
  private final SummaryMetric snapshotMs;

  ZkSnapshotMetrics(MetricRegistry registry) {
    recoveryMs = registry.summary("dbinittime", BASIC);
    snapshotLoadMs = registry.summary("startup_snap_load_time", BASIC);
    txnsLoadMs = registry.summary("startup_txns_load_time", BASIC);
    txnsLoaded = registry.summary("startup_txns_loaded", BASIC);
    snapshotMs = registry.summary("snapshottime", BASIC);
  }

  /**
   * Records the recovery of the data tree at startup.
   *
   * @param snapshotMs the time taken to load the snapshot
   * @param logMs the time taken to replay the transaction log
   * @param txnCount the number of transactions replayed
   */
  public void onRecovered(long snapshotMs, long logMs, long txnCount) {
    recoveryMs.add(snapshotMs + logMs);
    snapshotLoadMs.add(snapshotMs);
    if (txnCount > 0) {
      txnsLoadMs.add(logMs);
      txnsLoaded.add(txnCount);
    }
  }

  /** Records the time taken to write a snapshot. */
  public void onSnapshotWritten(long elapsedMs) {
    snapshotMs.add(elapsedMs);
  }
}
