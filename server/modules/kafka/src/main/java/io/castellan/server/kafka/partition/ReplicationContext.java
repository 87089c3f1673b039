package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.replication.core.IsrEligibilityChecker;
import org.jspecify.annotations.Nullable;

/**
 * The replication config and services shared by all partitions of a broker. All components are
 * thread-safe.
 *
 * @param maxLagMs {@code replica.lag.time.max.ms}
 * @param isrEligibility decides which brokers may join an ISR
 * @param isrChangeSubmitter persists ISR changes
 * @param fetchers fetch from leaders for follower partitions
 * @param stats the replication metrics
 * @param remoteLogs null if the broker has no tiered storage
 * @param logEnds null if a leader serves without an {@link UncleanRecovery}
 */
public record ReplicationContext(
    long maxLagMs,
    IsrEligibilityChecker isrEligibility,
    IsrChangeSubmitter isrChangeSubmitter,
    ReplicaFetcherService fetchers,
    PartitionReplicationStats stats,
    @Nullable RemoteLogService remoteLogs,
    @Nullable LogEndLookup logEnds) {
  /** Creates the context of a broker without tiered storage and unclean recovery. */
  public ReplicationContext(
      long maxLagMs,
      IsrEligibilityChecker isrEligibility,
      IsrChangeSubmitter isrChangeSubmitter,
      ReplicaFetcherService fetchers,
      PartitionReplicationStats stats) {
    this(maxLagMs, isrEligibility, isrChangeSubmitter, fetchers, stats, null, null);
  }
}
