package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.partition.HostedPartitionHandle;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.metrics.PrometheusTextWriter;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.List;
import java.util.function.Predicate;

/** Exports replication metrics to Prometheus, under names derived from Apache Kafka's MBeans. */
final class ReplicationPrometheusMetrics {
  private static final String REPLICAS = "kafka_server_replicamanager_";
  private static final String TOPICS = "kafka_server_brokertopicmetrics_";
  private static final String ELECTIONS = "kafka_controller_controllerstats_";

  private ReplicationPrometheusMetrics() {}

  /**
   * Adds the replication metrics.
   *
   * @param partitions all partitions on this broker
   * @param sentBytes the bytes sent to followers
   */
  static void addTo(
      PrometheusTextWriter text,
      PartitionReplicationStats stats,
      List<HostedPartitionHandle> partitions,
      long sentBytes) {
    leaderGauge(
        text,
        "underreplicatedpartitions",
        "Partitions led by this broker that have a replica outside the ISR",
        partitions,
        partition -> partition.role().isUnderReplicated());
    leaderGauge(
        text,
        "reassigningpartitions",
        "Partitions led by this broker that are being reassigned",
        partitions,
        partition -> partition.role().isReassigning());
    leaderGauge(
        text,
        "underminisrpartitioncount",
        "Partitions led by this broker whose ISR is smaller than min.insync.replicas",
        partitions,
        partition -> replicasAboveMinIsr(partition) < 0);
    leaderGauge(
        text,
        "atminisrpartitioncount",
        "Partitions led by this broker whose ISR size equals min.insync.replicas",
        partitions,
        partition -> replicasAboveMinIsr(partition) == 0);
    counter(text, REPLICAS + "isrshrinks_total", "ISR shrinks", stats.isrShrinks());
    counter(text, REPLICAS + "isrexpands_total", "ISR expansions", stats.isrExpansions());
    counter(
        text,
        REPLICAS + "failedisrupdates_total",
        "ISR updates that were rejected or got no response",
        stats.isrFailures());
    counter(
        text,
        TOPICS + "replicationbytesin_total",
        "Bytes replicated from leaders",
        stats.bytesIn());
    counter(text, TOPICS + "replicationbytesout_total", "Bytes sent to followers", sentBytes);
    gauge(
        text,
        "kafka_server_replicafetchermanager_maxlag",
        "Maximum lag in records of any follower replica on this broker",
        partitions.stream().mapToLong(HostedPartitionHandle::lag).max().orElse(0));
    counter(
        text,
        "castellan_committed_records_lost_total",
        "Committed records truncated on this broker after an unclean leader election",
        stats.committedRecordsLost());
    counter(
        text,
        "castellan_losses_prevented_total",
        "Times that a replica with possible data loss was denied leadership or ISR membership",
        stats.lossesPrevented());
    addElections(text, stats);
  }

  /** Adds the controller's leader election counters. */
  private static void addElections(PrometheusTextWriter text, PartitionReplicationStats stats) {
    SummaryMetricSnapshot micros = stats.electionMicros();
    counter(
        text,
        ELECTIONS + "leaderelectionrateandtimems_count",
        "Leader elections performed by this broker as controller",
        micros.count());
    counter(
        text,
        ELECTIONS + "uncleanleaderelections_total",
        "Unclean leader elections, which may have lost records",
        stats.uncleanElections());
  }

  private static int replicasAboveMinIsr(HostedPartitionHandle partition) {
    PartitionRole role = partition.role();
    return role.isr().size() - role.effectiveMinIsr(partition.config().minInsyncReplicas());
  }

  private static void leaderGauge(
      PrometheusTextWriter text,
      String name,
      String help,
      List<HostedPartitionHandle> partitions,
      Predicate<HostedPartitionHandle> filter) {
    long count = 0;
    for (HostedPartitionHandle partition : partitions) {
      PartitionRole role = partition.role();
      count += role.isLeader() && filter.test(partition) ? 1 : 0;
    }
    gauge(text, REPLICAS + name, help, count);
  }

  private static void counter(PrometheusTextWriter text, String name, String help, long value) {
    text.counter(name, help, samples -> samples.accept("", (double) value));
  }

  private static void gauge(PrometheusTextWriter text, String name, String help, long value) {
    text.gauge(name, help, samples -> samples.accept("", (double) value));
  }
}
