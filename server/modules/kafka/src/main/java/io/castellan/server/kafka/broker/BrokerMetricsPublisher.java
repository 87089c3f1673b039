package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.StrimziReporterSettings;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metrics.BrokerState;
import io.castellan.server.kafka.metrics.ClientTelemetryExporter;
import io.castellan.server.kafka.metrics.ControllerMetrics;
import io.castellan.server.kafka.metrics.LinuxDiskIoMetrics;
import io.castellan.server.kafka.metrics.NodeMetrics;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.kafka.metrics.StateBudgetMetrics;
import io.castellan.server.kafka.metrics.StrimziReporter;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.metrics.jmx.JmxExporter;
import io.castellan.server.metrics.prometheus.PrometheusEndpoint;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the broker's metric registry, and exports it over JMX and, if a metrics port is set, over
 * HTTP. The exporters start before log recovery, so that monitoring can see the broker's state
 * during a long startup.
 */
final class BrokerMetricsPublisher implements ServerMetricsReader {
  private static final Logger log = LoggerFactory.getLogger(BrokerMetricsPublisher.class);

  /**
   * How long a metrics scrape waits for consumer lag to be computed. After this timeout, the scrape
   * reports the previous lag values.
   */
  private static final long REFRESH_TIMEOUT_MS = 4_500;

  private final @Nullable InetSocketAddress endpointAddress =
      PrometheusAddress.parse(System::getProperty);
  private final MetricRegistry registry = new MetricRegistry();
  private final long startNanos = System.nanoTime();
  private final BrokerResourceManager runtime;
  private final JmxExporter jmx;
  private final @Nullable ClientTelemetryManager telemetry;
  private volatile Settings settings;
  private volatile BrokerState state = BrokerState.STARTING;

  BrokerMetricsPublisher(BrokerConfig config, BrokerResourceManager runtime) {
    this.runtime = runtime;
    this.settings = config.settings();
    this.jmx = new JmxExporter(registry, runtime.maintenanceLane());
    this.telemetry =
        endpointAddress == null
            ? null
            : new ClientTelemetryManager(config.clients().telemetryMaxBytes(), runtime.clock());
  }

  /**
   * Returns the store of client metrics (KIP-714), or null without a metrics port to export them.
   */
  @Nullable ClientTelemetryManager telemetry() {
    return telemetry;
  }

  @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
  void onImage(ClusterImage before, ClusterImage after) {
    if (telemetry != null && before.entityConfigs() != after.entityConfigs()) {
      telemetry.update(after.entityConfigs());
    }
  }

  void onConfigChanged(Settings effective) {
    settings = effective;
  }

  void setState(BrokerState newState) {
    state = newState;
  }

  /**
   * Starts exporting metrics over JMX and, if configured, HTTP. Only process-level metrics are
   * reported until {@link #addComponents} is called.
   */
  void start(NettyTransport transport) throws IOException {
    registry.declareLazily(_ -> declareProcessMetrics());
    if (endpointAddress != null) {
      PrometheusEndpoint endpoint =
          runtime.add(new PrometheusEndpoint(transport, endpointAddress, this, true));
      log.info("Metrics endpoint started address={} path=/metrics", endpoint.address());
    }
    if (StrimziReporterSettings.isNamed(settings)) {
      runtime.add(
          new StrimziReporter(
              settings, transport, this, () -> settings.text(StrimziReporterSettings.ALLOW_LIST)));
    }
    runtime.addMaintenanceTask(jmx).start();
    registry.advanceWindowsOn(runtime.maintenanceLane());
  }

  /** Adds the metrics of the broker's components, once they have all started. */
  void addComponents(
      BrokerNetworkLayer network,
      BrokerLifecycle lifecycle,
      BrokerStorageLayer storage,
      ReplicationService replication,
      BrokerCoordinators coordinators) {
    coordinators.hangingTransactions().start();
    long startedMs = runtime.clock().wallClockMs();
    registry.declareLazily(_ -> {
      MetadataCache cache = lifecycle.metadataCache();
      NodeMetrics.declareIdentity(
          registry,
          NodeMetrics.BROKER,
          cache.brokerId(),
          () -> cache.image().clusterId(),
          startedMs);
      ControllerMetrics cluster = new ControllerMetrics(lifecycle::isController, cache::image);
      cluster.declare(registry);
      cluster.declareOfflineReplicas(registry, cache.brokerId());
      network.declareMetrics(registry, startNanos);
      lifecycle.declareMetrics(registry);
      storage.declareMetrics(registry);
      replication.declareMetrics(registry, storage.partitions());
      coordinators.declareMetrics(registry);
      coordinators.hangingTransactions().declareMetrics(registry);
      if (telemetry != null) {
        ClientTelemetryExporter.declare(registry, telemetry);
      }
    });
    storage.partitions().setChangeListener(jmx::requestUpdate);
    jmx.requestUpdate();
  }

  /** Starts the reporters that the config names. The caller closes them. */
  MetricReporters reporters(Settings settings, BrokerNetworkLayer network, int brokerId) {
    return new MetricReporters(settings, registry, network, brokerId);
  }

  void declare(Consumer<MetricRegistry> declarations) {
    registry.declareLazily(declarations);
  }

  @Override
  public CompletableFuture<MetricsSnapshot> read() {
    // Read the metrics on a worker thread. The caller may be an event loop, which must not block,
    // and the first read also has to register all lazily declared metrics.
    Executor worker = BlockingTaskThreadPools.cpu();
    return CompletableFuture.supplyAsync(registry::refresh, worker)
        .thenCompose(
            refresh -> refresh.completeOnTimeout(null, REFRESH_TIMEOUT_MS, TimeUnit.MILLISECONDS))
        .thenApplyAsync(refreshed -> registry.read(), worker);
  }

  private void declareProcessMetrics() {
    MBeanNamePrefix server = NodeMetrics.BROKER;
    registry.gauge(
        server.metric(
            "BrokerState",
            "1 starting, 2 recovering logs, 3 running, 6 in controlled shutdown, 7 shutting down"),
        () -> state.code());
    LinuxDiskIoMetrics.declare(registry, server);
    StateBudgetMetrics.declare(registry, runtime.state().budget());
  }
}
