package io.castellan.server.zk.metrics;

import static io.castellan.server.metrics.SummaryMetric.Detail.BASIC;

import io.castellan.server.metrics.ConcurrentCounter;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SummaryMetric;

/**
 * The AdminServer's metrics. The counters are thread-safe; the restore time is updated only on the
 * admin lane.
 */
public final class AdminServerMetrics {
  private final ConcurrentCounter snapshotFailures;
  private final ConcurrentCounter snapshotsLimited;
  private final ConcurrentCounter restoreFailures;
  private final ConcurrentCounter restoresLimited;
  private final ConcurrentCounter plaintextConnections;
  private final SummaryMetric restoreMs;

  AdminServerMetrics(MetricRegistry registry) {
    snapshotFailures = registry.sharedCounter("snapshot_error_count");
    snapshotsLimited = registry.sharedCounter("snapshot_rate_limited_count");
    restoreFailures = registry.sharedCounter("restore_error_count");
    restoresLimited = registry.sharedCounter("restore_rate_limited_count");
    plaintextConnections = registry.sharedCounter("insecure_admin_count");
    restoreMs = registry.summary("restore_time", BASIC);
  }

  /** Counts a plaintext HTTP connection on a port that also offers TLS. */
  public void onPlaintextConnection() {
    plaintextConnections.increment();
  }

  /** Counts a failed snapshot command. */
  public void onSnapshotFailed() {
    snapshotFailures.increment();
  }

  /** Counts a snapshot command rejected by the rate limit. */
  public void onSnapshotRateLimited() {
    snapshotsLimited.increment();
  }

  /** Counts a failed restore command. */
  public void onRestoreFailed() {
    restoreFailures.increment();
  }

  /** Counts a restore command rejected by the rate limit. */
  public void onRestoreRateLimited() {
    restoresLimited.increment();
  }

  /** Records the duration of a successful restore. Call on the admin lane. */
  public void onRestored(long elapsedMs) {
    restoreMs.add(elapsedMs);
  }
}
