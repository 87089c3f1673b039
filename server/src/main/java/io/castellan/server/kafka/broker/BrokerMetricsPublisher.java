package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.handler.BrokerTopicStats;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metrics.BrokerMetricsHttpServer;
import io.castellan.server.kafka.metrics.BrokerPrometheusMetrics;
import io.castellan.server.kafka.metrics.ControllerAndZkPrometheusMetrics;
import io.castellan.server.kafka.metrics.NetworkPrometheusMetrics;
import io.castellan.server.kafka.metrics.StoragePrometheusMetrics;
import io.castellan.server.kafka.metrics.jmx.ClusterImageGauges;
import io.castellan.server.kafka.metrics.jmx.KafkaCompatibleMBeans;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.metrics.MetricsSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes the broker's metrics over JMX and, if a metrics port is set, over HTTP. */
final class BrokerMetricsPublisher {
  private static final Logger log = LoggerFactory.getLogger(BrokerMetricsPublisher.class);

  private final @Nullable Integer metricsPort =
      Integer.getInteger(BrokerMetricsHttpServer.PORT_PROPERTY);
  private final BrokerTopicStats topicStats = new BrokerTopicStats();
  private final BrokerConfig config;
  private final BrokerResourceManager runtime;
  private final @Nullable ClientTelemetryManager telemetry;

  BrokerMetricsPublisher(BrokerConfig config, BrokerResourceManager runtime) {
    this.config = config;
    this.runtime = runtime;
    this.telemetry =
        metricsPort == null
            ? null
            : new ClientTelemetryManager(config.clients().telemetryMaxBytes(), runtime.clock());
  }

  BrokerTopicStats topicStats() {
    return topicStats;
  }

  /**
   * Returns the store of client metrics (KIP-714), or null without a metrics port to export them.
   */
  @Nullable ClientTelemetryManager telemetry() {
    return telemetry;
  }

  void onImage(ClusterImage before, ClusterImage after) {
    if (telemetry != null && before.entityConfigs() != after.entityConfigs()) {
      telemetry.update(after.entityConfigs());
    }
  }

  MetricsSource start(
      BrokerNetworkLayer network,
      BrokerLifecycle lifecycle,
      BrokerStorageLayer storage,
      BrokerCoordinators coordinators)
      throws IOException {
    HangingTransactionDetector lateTransactions =
        new HangingTransactionDetector(
            storage.partitions(),
            runtime.maintenanceLane(),
            config.transactions().maxTimeoutMs() + HangingTransactionDetector.GRACE_MS);
    lateTransactions.start();
    MetadataCache metadataCache = lifecycle.metadataCache();
    ClusterImageGauges cluster =
        new ClusterImageGauges(metadataCache.brokerId(), metadataCache::image);
    Supplier<BrokerPrometheusMetrics> metrics =
        () ->
            new BrokerPrometheusMetrics(
                new NetworkPrometheusMetrics(network.apiTable(), network.clients()),
                topicStats,
                new StoragePrometheusMetrics(
                    storage.partitions(),
                    storage.directories(),
                    lifecycle.replicationStats(),
                    storage.cleaner()),
                new ControllerAndZkPrometheusMetrics(
                    cluster::isController,
                    cluster::offlinePartitionCount,
                    cluster::offlineReplicaCount,
                    lifecycle.sessionStats()),
                network.quotas(),
                lateTransactions::partitionCount,
                coordinators::unreadableRecordCount,
                telemetry);
    if (metricsPort != null) {
      BrokerMetricsHttpServer http =
          runtime.add(
              new BrokerMetricsHttpServer(
                  network.transport(),
                  new InetSocketAddress(metricsPort),
                  metrics.get(),
                  coordinators.groupReports()));
      log.info("Metrics endpoint started address={} path=/metrics", http.address());
    }
    KafkaCompatibleMBeans beans =
        new KafkaCompatibleMBeans(
            network.apiTable(),
            topicStats,
            storage.partitions(),
            storage.directories(),
            cluster,
            lifecycle.replicationStats(),
            coordinators.mbeans(),
            network.quotas(),
            lateTransactions::partitionCount,
            runtime.clock().wallClockMs(),
            lifecycle.sessionStats(),
            network.transport()::threadIds);
    runtime.addMaintenanceTask(beans.createManager(runtime.maintenanceLane())).start();
    return () -> {
      CompletableFuture<String> text = new CompletableFuture<>();
      coordinators.groupReports().collect(groups -> text.complete(metrics.get().render(groups)));
      return text;
    };
  }
}
