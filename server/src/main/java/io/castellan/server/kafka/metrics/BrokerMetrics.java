package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.ClientCensus;
import io.castellan.server.kafka.GroupLag;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.handler.Traffic;
import io.castellan.server.kafka.partition.Cleaner;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.telemetry.Telemetry;
import io.castellan.server.metrics.JvmMetrics;
import io.castellan.server.metrics.PrometheusText;
import io.castellan.server.metrics.SummaryReading;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Renders all broker metrics in the Prometheus text format. Thread-safe; it reads no state that is
 * owned by a lane.
 */
public final class BrokerMetrics {
  private static final String TOPICS = "kafka_server_brokertopicmetrics_";
  private static final String REPLICAS = "kafka_server_replicamanager_";
  private static final String LOG = "kafka_log_log_";
  private static final double[] QUANTILES = {0.5, 0.95, 0.99, 0.999};
  private static final double MICROS_PER_MILLI = 1000;

  private final ApiTable table;
  private final ClientCensus clients;
  private final Traffic traffic;
  private final PartitionTable partitions;
  private final LogDirectories directories;
  private final @Nullable Cleaner cleaner;
  private final ReplicationCounts replication;
  private final ClusterReading cluster;
  private final ClientQuotas quotas;
  private final IntSupplier lateTransactions;
  private final LongSupplier unreadableRecords;
  private final @Nullable Telemetry telemetry;

  /**
   * Creates the renderer.
   *
   * @param cleaner null if the log cleaner is disabled
   * @param lateTransactions the number of partitions with late transactions
   * @param unreadableRecords the number of coordinator records that were skipped
   * @param telemetry null if client telemetry is disabled
   */
  public BrokerMetrics(
      ApiTable table,
      ClientCensus clients,
      Traffic traffic,
      PartitionTable partitions,
      LogDirectories directories,
      @Nullable Cleaner cleaner,
      ReplicationCounts replication,
      ClusterReading cluster,
      ClientQuotas quotas,
      IntSupplier lateTransactions,
      LongSupplier unreadableRecords,
      @Nullable Telemetry telemetry) {
    this.table = table;
    this.clients = clients;
    this.traffic = traffic;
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
  public String text(GroupReport groups) {
    PrometheusText text = new PrometheusText();
    addTraffic(text);
    addRequests(text);
    addTimes(text);
    addClients(text);
    List<PartitionProxy> all = partitions.all().toList();
    addLogs(text, all);
    ReplicationMetrics.addTo(text, replication, all, traffic.bytesToFollowers());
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
    QuotaMetrics.addTo(text, quotas);
    if (telemetry != null) {
      ClientMetrics.addTo(text, telemetry);
    }
    JvmMetrics.addTo(text);
    return text.toString();
  }

  private void addTraffic(PrometheusText text) {
    counter(
        text,
        TOPICS + "totalproducerequests_total",
        "Produce requests, counted per partition",
        traffic.produces());
    counter(
        text,
        TOPICS + "totalfetchrequests_total",
        "Fetch requests, counted per partition",
        traffic.fetches());
    counter(text, TOPICS + "messagesin_total", "Records appended", traffic.messagesIn());
    counter(text, TOPICS + "bytesin_total", "Bytes of record batches appended", traffic.bytesIn());
    counter(text, TOPICS + "bytesout_total", "Bytes of record batches sent", traffic.bytesOut());
    counter(
        text,
        TOPICS + "bytesrejected_total",
        "Bytes of record batches rejected",
        traffic.bytesRejected());
    counter(
        text,
        TOPICS + "failedproducerequests_total",
        "Failed Produce requests, counted per partition",
        traffic.failedProduces());
    counter(
        text,
        TOPICS + "failedfetchrequests_total",
        "Failed Fetch requests, counted per partition",
        traffic.failedFetches());
  }

  private void addRequests(PrometheusText text) {
    text.counter(
        "kafka_network_requestmetrics_requests_total",
        "Requests by API and version",
        samples -> {
          for (ApiTable.Served served : table.served()) {
            for (int version = served.minVersion(); version <= served.maxVersion(); version++) {
              long count = served.count(version);
              if (count > 0) {
                samples.accept(
                    PrometheusText.label("request", served.api().displayName())
                        + PrometheusText.label("version", String.valueOf(version)),
                    (double) count);
              }
            }
          }
        });
  }

  private void addTimes(PrometheusText text) {
    text.gauge(
        "kafka_network_requestmetrics_totaltimems",
        "Request latency in milliseconds, as quantiles since startup",
        samples -> {
          for (ApiTable.Served served : table.served()) {
            String request = served.api().displayName();
            addTimes(samples, request, served.times().ofClients());
            addTimes(samples, request + "Follower", served.times().ofFollowers());
          }
        });
  }

  private static void addTimes(
      PrometheusText.Samples samples, String request, SummaryReading micros) {
    if (micros.count() > 0) {
      for (double share : QUANTILES) {
        samples.accept(
            PrometheusText.label("request", request)
                + PrometheusText.label("quantile", String.valueOf(share)),
            micros.percentile(share) / MICROS_PER_MILLI);
      }
    }
  }

  private void addClients(PrometheusText text) {
    text.gauge(
        "kafka_server_socket_server_metrics_connections",
        "Open connections by client software; a version that starts with ~ is a guess",
        samples ->
            clients.forEach(
                (kind, count) ->
                    samples.accept(
                        PrometheusText.label("clientSoftwareName", kind.software().name())
                            + PrometheusText.label(
                                "clientSoftwareVersion", kind.software().version())
                            + PrometheusText.label("listener", kind.listener()),
                        count)));
  }

  private void addLogs(PrometheusText text, List<PartitionProxy> all) {
    gauge(text, REPLICAS + "partitioncount", "Number of replicas on this broker", all.size());
    gauge(
        text,
        REPLICAS + "leadercount",
        "Number of partitions that this broker leads",
        all.stream().filter(partition -> partition.role().leads()).count());
    gauge(
        text,
        "kafka_log_logmanager_offlinelogdirectorycount",
        "Number of offline log directories",
        directories.offline().size());
    each(
        text,
        LOG + "size",
        "Size of the partition's log in bytes",
        all,
        p -> p.view().sizeInBytes());
    each(
        text,
        LOG + "numlogsegments",
        "Number of segments in the partition's log",
        all,
        p -> p.view().segmentCount());
    each(
        text,
        LOG + "logstartoffset",
        "Log start offset of the partition",
        all,
        p -> p.view().logStartOffset());
    each(
        text,
        LOG + "logendoffset",
        "Log end offset of the partition",
        all,
        p -> p.view().logEndOffset());
    each(
        text,
        "kafka_cluster_partition_laststableoffsetlag",
        "Offsets between the last stable offset and the high watermark",
        all,
        p -> p.view().highWatermark() - p.view().lastStableOffset());
  }

  private static void each(
      PrometheusText text,
      String name,
      String help,
      List<PartitionProxy> all,
      ToLongFunction<PartitionProxy> value) {
    text.gauge(
        name,
        help,
        samples -> {
          for (PartitionProxy partition : all) {
            TopicPartition place = partition.topicPartition();
            samples.accept(
                PrometheusText.label("topic", place.topic())
                    + PrometheusText.label("partition", String.valueOf(place.partition())),
                (double) value.applyAsLong(partition));
          }
        });
  }

  /**
   * Adds the group metrics, with offsets and lag under the names that the common lag exporter uses.
   */
  private static void addGroups(PrometheusText text, GroupReport groups) {
    text.gauge(
        "kafka_coordinator_group_groupmetadatamanager_numgroups",
        "Groups coordinated by this broker, by state",
        samples ->
            groups
                .states()
                .forEach(
                    (state, count) ->
                        samples.accept(PrometheusText.label("state", state), (double) count)));
    text.gauge(
        "kafka_consumergroup_current_offset",
        "Committed offset of the group",
        samples ->
            groups.lags().forEach(each -> samples.accept(labels(each), (double) each.committed())));
    text.gauge(
        "kafka_consumergroup_lag",
        "Records that the group has not consumed yet; absent while the partition has no leader",
        samples ->
            groups.lags().stream()
                .filter(GroupLag::isKnown)
                .forEach(each -> samples.accept(labels(each), (double) each.records())));
  }

  private static String labels(GroupLag offset) {
    return PrometheusText.label("consumergroup", offset.group())
        + PrometheusText.label("topic", offset.partition().topic())
        + PrometheusText.label("partition", String.valueOf(offset.partition().partition()));
  }

  private void addCleaner(PrometheusText text) {
    if (cleaner == null) {
      return;
    }
    cleaned(
        text, "kafka_log_logcleaner_runs_total", "Completed log compactions", Cleaner::runCount);
    cleaned(
        text,
        "kafka_log_logcleaner_bytes_total",
        "Bytes read and written by the log cleaner",
        Cleaner::movedBytes);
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

  private void cleaned(
      PrometheusText text, String name, String help, ToLongFunction<Cleaner> value) {
    Cleaner asked = cleaner;
    if (asked != null) {
      counter(text, name, help, value.applyAsLong(asked));
    }
  }

  private static void counter(PrometheusText text, String name, String help, long value) {
    text.counter(name, help, samples -> samples.accept("", (double) value));
  }

  private static void gauge(PrometheusText text, String name, String help, long value) {
    text.gauge(name, help, samples -> samples.accept("", (double) value));
  }
}
