package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.BrokerTopicStats;
import io.castellan.server.kafka.network.ApiHandlerRegistry;
import io.castellan.server.kafka.network.ClientConnectionCounts;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.partition.ReplicationStats;
import io.castellan.server.kafka.partition.cleaner.LogCleaner;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.metrics.JvmMetrics;
import io.castellan.server.metrics.PrometheusTextWriter;
import io.castellan.server.metrics.SummarySnapshot;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Renders all broker metrics in the Prometheus text format. Thread-safe; it reads no state that is
 * owned by a lane.
 */
public final class BrokerPrometheusMetrics {
  private static final String TOPICS = "kafka_server_brokertopicmetrics_";
  private static final String REPLICAS = "kafka_server_replicamanager_";
  private static final String LOG = "kafka_log_log_";
  private static final double[] QUANTILES = {0.5, 0.95, 0.99, 0.999};
  private static final double MICROS_PER_MILLI = 1000;

  private final ApiHandlerRegistry handlers;
  private final ClientConnectionCounts clients;
  private final BrokerTopicStats topicStats;
  private final PartitionTable partitions;
  private final LogDirectories directories;
  private final @Nullable LogCleaner cleaner;
  private final ReplicationStats replication;
  private final ClusterPrometheusMetrics cluster;
  private final ClientQuotaManager quotas;
  private final IntSupplier lateTransactions;
  private final LongSupplier unreadableRecords;
  private final @Nullable ClientTelemetryManager telemetry;

  /**
   * Creates the renderer.
   *
   * @param cleaner null if the log cleaner is disabled
   * @param lateTransactions the number of partitions with late transactions
   * @param unreadableRecords the number of coordinator records that were skipped
   * @param telemetry null if client telemetry is disabled
   */
  public BrokerPrometheusMetrics(
      ApiHandlerRegistry handlers,
      ClientConnectionCounts clients,
      BrokerTopicStats topicStats,
      PartitionTable partitions,
      LogDirectories directories,
      @Nullable LogCleaner cleaner,
      ReplicationStats replication,
      ClusterPrometheusMetrics cluster,
      ClientQuotaManager quotas,
      IntSupplier lateTransactions,
      LongSupplier unreadableRecords,
      @Nullable ClientTelemetryManager telemetry) {
    this.handlers = handlers;
    this.clients = clients;
    this.topicStats = topicStats;
    this.partitions = partitions;
    this.directories = directories;
    this.cleaner = cleaner;
    this.replication = replication;
    this.cluster = cluster;
    this.quotas = quotas;
    this.lateTransactions = lateTransactions;
    this.unreadableRecords = unreadableRecords;
    this.telemetry = telemetry;
  }

  /**
   * Returns the current metrics.
   *
   * @param groups the report on the groups that this broker coordinates
   */
  public String render(GroupMetricsSnapshot groups) {
    PrometheusTextWriter text = new PrometheusTextWriter();
    addTraffic(text);
    addRequests(text);
    addLatencies(text);
    addClients(text);
    List<PartitionProxy> all = partitions.all().toList();
    addLogs(text, all);
    ReplicationPrometheusMetrics.addTo(text, replication, all, topicStats.bytesToFollowers());
    addGroups(text, groups);
    addCleaner(text);
    cluster.addTo(text);
    gauge(
        text,
        REPLICAS + "partitionswithlatetransactionscount",
        "Number of partitions with hanging transactions",
        lateTransactions.getAsInt());
    counter(
        text,
        "castellan_unreadable_coordinator_records_total",
        "Records in internal topics that a coordinator skipped as unreadable; see the broker log"
            + " for details",
        unreadableRecords.getAsLong());
    QuotaPrometheusMetrics.addTo(text, quotas);
    if (telemetry != null) {
      ClientTelemetryExporter.addTo(text, telemetry);
    }
    JvmMetrics.addTo(text);
    return text.toString();
  }

  private void addTraffic(PrometheusTextWriter text) {
    counter(
        text,
        TOPICS + "totalproducerequests_total",
        "Produce requests, counted per partition",
        topicStats.produces());
    counter(
        text,
        TOPICS + "totalfetchrequests_total",
        "Fetch requests, counted per partition",
        topicStats.fetches());
    counter(text, TOPICS + "messagesin_total", "Records appended", topicStats.messagesIn());
    counter(
        text, TOPICS + "bytesin_total", "Bytes of record batches appended", topicStats.bytesIn());
    counter(text, TOPICS + "bytesout_total", "Bytes of record batches sent", topicStats.bytesOut());
    counter(
        text,
        TOPICS + "bytesrejected_total",
        "Bytes of record batches rejected",
        topicStats.bytesRejected());
    counter(
        text,
        TOPICS + "failedproducerequests_total",
        "Failed Produce requests, counted per partition",
        topicStats.failedProduces());
    counter(
        text,
        TOPICS + "failedfetchrequests_total",
        "Failed Fetch requests, counted per partition",
        topicStats.failedFetches());
  }

  private void addRequests(PrometheusTextWriter text) {
    text.counter(
        "kafka_network_requestmetrics_requests_total",
        "Requests by API and version",
        samples -> {
          for (ApiHandlerRegistry.ServedApi served : handlers.servedApis()) {
            for (int version = served.minVersion(); version <= served.maxVersion(); version++) {
              long count = served.count(version);
              if (count > 0) {
                samples.accept(
                    PrometheusTextWriter.label("request", served.api().displayName())
                        + PrometheusTextWriter.label("version", String.valueOf(version)),
                    (double) count);
              }
            }
          }
        });
  }

  private void addLatencies(PrometheusTextWriter text) {
    text.gauge(
        "kafka_network_requestmetrics_totaltimems",
        "Request latency in milliseconds, as quantiles since startup",
        samples -> {
          for (ApiHandlerRegistry.ServedApi served : handlers.servedApis()) {
            String request = served.api().displayName();
            addLatencies(samples, request, served.latencies().clientLatency());
            addLatencies(samples, request + "Follower", served.latencies().followerLatency());
          }
        });
  }

  private static void addLatencies(
      PrometheusTextWriter.Samples samples, String request, SummarySnapshot micros) {
    if (micros.count() > 0) {
      for (double quantile : QUANTILES) {
        samples.accept(
            PrometheusTextWriter.label("request", request)
                + PrometheusTextWriter.label("quantile", String.valueOf(quantile)),
            micros.percentile(quantile) / MICROS_PER_MILLI);
      }
    }
  }

  private void addClients(PrometheusTextWriter text) {
    text.gauge(
        "kafka_server_socket_server_metrics_connections",
        "Open connections by client software; a version that starts with ~ is a guess",
        samples ->
            clients.forEach(
                (key, count) ->
                    samples.accept(
                        PrometheusTextWriter.label("clientSoftwareName", key.software().name())
                            + PrometheusTextWriter.label(
                                "clientSoftwareVersion", key.software().version())
                            + PrometheusTextWriter.label("listener", key.listener()),
                        count)));
  }

  private void addLogs(PrometheusTextWriter text, List<PartitionProxy> all) {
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
      List<PartitionProxy> all,
      ToLongFunction<PartitionProxy> value) {
    text.gauge(
        name,
        help,
        samples -> {
          for (PartitionProxy partition : all) {
            TopicPartition topicPartition = partition.topicPartition();
            samples.accept(
                PrometheusTextWriter.label("topic", topicPartition.topic())
                    + PrometheusTextWriter.label(
                        "partition", String.valueOf(topicPartition.partition())),
                (double) value.applyAsLong(partition));
          }
        });
  }

  /**
   * Adds the group metrics, with offsets and lag under the names that the common lag exporter uses.
   */
  private static void addGroups(PrometheusTextWriter text, GroupMetricsSnapshot groups) {
    text.gauge(
        "kafka_coordinator_group_groupmetadatamanager_numgroups",
        "Groups coordinated by this broker, by state",
        samples ->
            groups
                .states()
                .forEach(
                    (state, count) ->
                        samples.accept(
                            PrometheusTextWriter.label("state", state), (double) count)));
    text.gauge(
        "kafka_consumergroup_current_offset",
        "Committed offset of the group",
        samples ->
            groups
                .lags()
                .forEach(lag -> samples.accept(labels(lag), (double) lag.committedOffset())));
    text.gauge(
        "kafka_consumergroup_lag",
        "Records that the group has not consumed yet; absent while the partition has no leader",
        samples ->
            groups.lags().stream()
                .filter(GroupLag::isKnown)
                .forEach(lag -> samples.accept(labels(lag), (double) lag.records())));
  }

  private static String labels(GroupLag lag) {
    return PrometheusTextWriter.label("consumergroup", lag.group())
        + PrometheusTextWriter.label("topic", lag.partition().topic())
        + PrometheusTextWriter.label("partition", String.valueOf(lag.partition().partition()));
  }

  private void addCleaner(PrometheusTextWriter text) {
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
