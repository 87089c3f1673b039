package io.castellan.server.kafka.raft;

import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.concurrent.atomic.LongAdder;

/** What happened to a node's snapshots, and the metadata that it could not use. Thread-safe. */
public final class MetadataStats {
  /** Committed records or snapshots that could not be read or replayed. */
  public final LongAdder loadErrors = new LongAdder();

  /** Metadata that was replayed, but could not be put into effect or into a snapshot. */
  public final LongAdder applyErrors = new LongAdder();

  private final Clock clock;
  private final LongAdder snapshotsLoaded = new LongAdder();
  private volatile long snapshotBytes;
  private volatile long snapshotAtMs;
  private volatile long timestampMs;

  MetadataStats(Clock clock) {
    this.clock = clock;
    this.snapshotAtMs = clock.monotonicMs();
  }

  /** Returns the time at which the leader appended the last record that the listener has. */
  public long timestampMs() {
    return timestampMs;
  }

  void onDelivered(long recordTimestampMs) {
    timestampMs = recordTimestampMs;
  }

  void onSnapshotLoaded(long bytes) {
    snapshotsLoaded.increment();
    snapshotBytes = bytes;
  }

  void onSnapshotWritten(long bytes) {
    snapshotBytes = bytes;
    snapshotAtMs = clock.monotonicMs();
  }

  void declare(MetricRegistry registry) {
    registry.gauge(
        new MBeanNamePrefix("kafka.server", "MetadataLoader")
            .metric("HandleLoadSnapshotCount", "Metadata snapshots that this node has loaded"),
        snapshotsLoaded::sum);
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "SnapshotEmitter");
    registry.gauge(
        type.metric(
            "LatestSnapshotGeneratedBytes",
            "Size of the last metadata snapshot that this node wrote or loaded"),
        () -> snapshotBytes);
    registry.gauge(
        type.metric(
            "LatestSnapshotGeneratedAgeMs",
            "Time since this node wrote a metadata snapshot, or else since it started"),
        () -> clock.monotonicMs() - snapshotAtMs);
  }
}
