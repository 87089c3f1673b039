package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.HostedPartitionHandle;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.partition.cleaner.LogCleaner;
import io.castellan.server.metrics.PrometheusTextWriter;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Exports the metrics of the logs, their replication and the log cleaner. Thread-safe. */
public final class StoragePrometheusMetrics {
  private static final String REPLICAS = "kafka_server_replicamanager_";
  private static final String LOG = "kafka_log_log_";

  private final HostedPartitionRegistry partitions;
  private final LogDirectories directories;
  private final PartitionReplicationStats replication;
  private final @Nullable LogCleaner cleaner;

  /** Creates the exporter; {@code cleaner} is null if the log cleaner is disabled. */
  public StoragePrometheusMetrics(
      HostedPartitionRegistry partitions,
      LogDirectories directories,
      PartitionReplicationStats replication,
      @Nullable LogCleaner cleaner) {
    this.partitions = partitions;
    this.directories = directories;
    this.replication = replication;
    this.cleaner = cleaner;
  }

  /** Adds the log and replication metrics, both from the same list of partitions. */
  void addReplicas(PrometheusTextWriter text, long bytesToFollowers) {
    List<HostedPartitionHandle> all = partitions.all().toList();
    addLogs(text, all);
    ReplicationPrometheusMetrics.addTo(text, replication, all, bytesToFollowers);
  }

  private void addLogs(PrometheusTextWriter text, List<HostedPartitionHandle> all) {
    gauge(text, REPLICAS + "partitioncount", "Number of replicas on this broker", all.size());
    gauge(
        text,
        REPLICAS + "leadercount",
        "Number of partitions that this broker leads",
        all.stream().filter(partition -> partition.role().isLeader()).count());
    gauge(
        text,
        "kafka_log_logmanager_offlinelogdirectorycount",
        "Number of offline log directories",
        directories.offline().size());
    partitionGauge(
        text,
        LOG + "size",
        "Size of the partition's log in bytes",
        all,
        p -> p.view().sizeInBytes());
    partitionGauge(
        text,
        LOG + "numlogsegments",
        "Number of segments in the partition's log",
        all,
        p -> p.view().segmentCount());
    partitionGauge(
        text,
        LOG + "logstartoffset",
        "Log start offset of the partition",
        all,
        p -> p.view().logStartOffset());
    partitionGauge(
        text,
        LOG + "logendoffset",
        "Log end offset of the partition",
        all,
        p -> p.view().logEndOffset());
    partitionGauge(
        text,
        "kafka_cluster_partition_laststableoffsetlag",
        "Offsets between the last stable offset and the high watermark",
        all,
        p -> p.view().highWatermark() - p.view().lastStableOffset());
  }

  private static void partitionGauge(
      PrometheusTextWriter text,
      String name,
      String help,
      List<HostedPartitionHandle> all,
      ToLongFunction<HostedPartitionHandle> value) {
    text.gauge(
        name,
        help,
        samples -> {
          for (HostedPartitionHandle partition : all) {
            TopicPartition topicPartition = partition.topicPartition();
            samples.accept(
                PrometheusTextWriter.label("topic", topicPartition.topic())
                    + PrometheusTextWriter.label(
                        "partition", String.valueOf(topicPartition.partition())),
                (double) value.applyAsLong(partition));
          }
        });
  }

  void addCleaner(PrometheusTextWriter text) {
    if (cleaner == null) {
      return;
    }
    cleanerCounter(
        text, "kafka_log_logcleaner_runs_total", "Completed log compactions", LogCleaner::runCount);
    cleanerCounter(
        text,
        "kafka_log_logcleaner_bytes_total",
        "Bytes read and written by the log cleaner",
        LogCleaner::ioBytes);
    gauge(
        text,
        "kafka_log_logcleanermanager_uncleanable_partitions_count",
        "Number of logs that cannot be compacted; see the broker log for the cause",
        cleaner.uncleanableCount());
    gauge(
        text,
        "kafka_log_logcleanermanager_time_since_last_run_ms",
        "Milliseconds since the log cleaner last compacted a log or checked for one",
        cleaner.sinceLastRunMs());
  }

  private void cleanerCounter(
      PrometheusTextWriter text, String name, String help, ToLongFunction<LogCleaner> value) {
    LogCleaner current = cleaner;
    if (current != null) {
      counter(text, name, help, value.applyAsLong(current));
    }
  }

  private static void counter(PrometheusTextWriter text, String name, String help, long value) {
    text.counter(name, help, samples -> samples.accept("", (double) value));
  }

  private static void gauge(PrometheusTextWriter text, String name, String help, long value) {
    text.gauge(name, help, samples -> samples.accept("", (double) value));
  }
}
