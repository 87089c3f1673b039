package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.handler.Traffic;
import io.castellan.server.kafka.jmx.ClusterView;
import io.castellan.server.kafka.jmx.StockBeans;
import io.castellan.server.kafka.metrics.BrokerMetrics;
import io.castellan.server.kafka.metrics.ClusterReading;
import io.castellan.server.kafka.metrics.MetricsHttp;
import io.castellan.server.kafka.telemetry.Telemetry;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes the broker's metrics over JMX and, if a metrics port is set, over HTTP. */
final class BrokerMonitoring {
  private static final Logger log = LoggerFactory.getLogger(BrokerMonitoring.class);

  private final @Nullable Integer metricsPort = Integer.getInteger(MetricsHttp.PORT_PROPERTY);
  private final Traffic traffic = new Traffic();
  private final BrokerConfig config;
  private final BrokerRuntime runtime;
  private final @Nullable Telemetry telemetry;

  BrokerMonitoring(BrokerConfig config, BrokerRuntime runtime) {
    this.config = config;
    this.runtime = runtime;
    this.telemetry =
        metricsPort == null
            ? null
            : new Telemetry(config.clients().telemetryMaxBytes(), runtime.clock());
  }

  Traffic traffic() {
    return traffic;
  }

  /**
   * Returns the store of client metrics (KIP-714), or null without a metrics port to export them.
   */
  @Nullable Telemetry telemetry() {
    return telemetry;
  }

  void onImage(ClusterImage before, ClusterImage after) {
    if (telemetry != null && before.entityConfigs() != after.entityConfigs()) {
      telemetry.update(after.entityConfigs());
    }
  }

  void start(
      BrokerNetwork network,
      ClusterMember lifecycle,
      BrokerStorage storage,
      Coordinators coordinators)
      throws IOException {
    LateTransactions lateTransactions =
        new LateTransactions(
            storage.partitions(),
            runtime.maintenanceLane(),
            config.transactions().maxTimeoutMs() + LateTransactions.GRACE_MS);
    lateTransactions.start();
    MetadataCache metadataCache = lifecycle.metadataCache();
    ClusterView cluster = new ClusterView(metadataCache.brokerId(), metadataCache::image);
    if (metricsPort != null) {
      BrokerMetrics metrics =
          new BrokerMetrics(
              network.apiTable(),
              network.clients(),
              traffic,
              storage.partitions(),
              storage.directories(),
              storage.cleaner(),
              lifecycle.counts(),
              new ClusterReading(
                  cluster::isController,
                  cluster::offlinePartitionCount,
                  cluster::offlineReplicaCount,
                  lifecycle.sessionCounts()),
              network.quotas(),
              lateTransactions::partitionCount,
              coordinators::unreadableRecords,
              telemetry);
      MetricsHttp http =
          runtime.add(
              new MetricsHttp(
                  network.transport(),
                  new InetSocketAddress(metricsPort),
                  metrics,
                  coordinators.groupReports()));
      log.info("Metrics endpoint started address={} path=/metrics", http.address());
    }
    StockBeans beans =
        new StockBeans(
            network.apiTable(),
            traffic,
            storage.partitions(),
            storage.directories(),
            cluster,
            lifecycle.counts(),
            coordinators.view(),
            network.quotas(),
            lateTransactions::partitionCount,
            runtime.clock().wallClockMs(),
            lifecycle.sessionCounts(),
            network.transport()::threadIds);
    runtime.addMaintenanceTask(beans.on(runtime.maintenanceLane())).start();
  }
}
