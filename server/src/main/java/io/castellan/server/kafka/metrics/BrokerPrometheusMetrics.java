package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.handler.BrokerTopicStats;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.metrics.PrometheusTextWriter;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Renders all broker metrics in the Prometheus text format. Thread-safe; it reads no state that is
 * owned by a lane.
 */
public final class BrokerPrometheusMetrics {
  private static final String TOPICS = "kafka_server_brokertopicmetrics_";
  private static final String REPLICAS = "kafka_server_replicamanager_";

  private final NetworkPrometheusMetrics network;
  private final BrokerTopicStats topicStats;
  private final StoragePrometheusMetrics storage;
  private final ControllerAndZkPrometheusMetrics cluster;
  private final ClientQuotaManager quotas;
  private final IntSupplier lateTransactions;
  private final LongSupplier unreadableRecords;
  private final @Nullable ClientTelemetryManager telemetry;

  /**
   * Creates the renderer of the Prometheus metrics.
   *
   * @param lateTransactions the number of partitions with a transaction that has been open for too
   *     long
   * @param unreadableRecords the number of records in the coordinators' logs that were skipped as
   *     unreadable
   * @param telemetry null if client telemetry is disabled
   */
  public BrokerPrometheusMetrics(
      NetworkPrometheusMetrics network,
      BrokerTopicStats topicStats,
      StoragePrometheusMetrics storage,
      ControllerAndZkPrometheusMetrics cluster,
      ClientQuotaManager quotas,
      IntSupplier lateTransactions,
      LongSupplier unreadableRecords,
      @Nullable ClientTelemetryManager telemetry) {
    this.network = network;
    this.topicStats = topicStats;
    this.storage = storage;
    this.cluster = cluster;
    this.quotas = quotas;
    this.lateTransactions = lateTransactions;
    this.unreadableRecords = unreadableRecords;
    this.telemetry = telemetry;
  }

  /**
   * Returns the current metrics.
   *
   * @param groups the snapshot of the groups that this broker coordinates
   */
  public String render(GroupMetricsSnapshot groups) {
    PrometheusTextWriter text = new PrometheusTextWriter();
    addTraffic(text);
    network.addTo(text);
    storage.addReplicas(text, topicStats.bytesToFollowers());
    addGroups(text, groups);
    storage.addCleaner(text);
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

  /**
   * Adds the group metrics. Offsets and lag use the metric names that Kafka consumer lag exporters
   * commonly use.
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

  private static void counter(PrometheusTextWriter text, String name, String help, long value) {
    text.counter(name, help, samples -> samples.accept("", (double) value));
  }

  private static void gauge(PrometheusTextWriter text, String name, String help, long value) {
    text.gauge(name, help, samples -> samples.accept("", (double) value));
  }
}
