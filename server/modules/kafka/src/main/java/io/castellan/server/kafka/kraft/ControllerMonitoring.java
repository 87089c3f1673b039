package io.castellan.server.kafka.kraft;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.StrimziReporterSettings;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafka.metrics.ControllerMetrics;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.kafka.metrics.StateBudgetMetrics;
import io.castellan.server.kafka.metrics.StrimziReporter;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.metrics.jmx.JmxExporter;
import io.castellan.server.metrics.prometheus.PrometheusEndpoint;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/** Exports the metrics of a node that is only a controller, as a broker exports its own. */
public final class ControllerMonitoring implements ServerMetricsReader, AutoCloseable {
  private static final int LANE_CAPACITY = 1024;

  private final MetricRegistry registry = new MetricRegistry();
  private final Closer resources = new Closer();

  private ControllerMonitoring() {}

  public static ControllerMonitoring start(KraftNode node, BiConsumer<Lane, Throwable> onFailure)
      throws IOException {
    ControllerMonitoring monitoring = new ControllerMonitoring();
    MetricRegistry registry = monitoring.registry;
    long startedMs = Clock.SYSTEM.wallClockMs();
    registry.declareLazily(_ -> {
      node.declareMetrics(registry);
      node.declareOwnMetrics(registry, startedMs);
      requireNonNull(node.controllers().local()).declareMetrics(registry);
      node.replicationStats().declareControllerMetrics(registry);
      new ControllerMetrics(node::isActiveController, () -> node.image().cluster())
          .declare(registry);
      StateBudgetMetrics.declare(registry, StateBudget.PROCESS);
    });
    InetSocketAddress address = PrometheusAddress.parse(System::getProperty);
    if (address != null) {
      monitoring.resources.add(new PrometheusEndpoint(node.transport(), address, monitoring, true));
    }
    if (StrimziReporterSettings.isNamed(node.staticConfig())) {
      monitoring.resources.add(
          new StrimziReporter(
              node.staticConfig(),
              node.transport(),
              monitoring,
              () ->
                  node.image()
                      .cluster()
                      .config(ConfigEntity.ALL_BROKERS)
                      .get(StrimziReporterSettings.ALLOW_LIST)));
    }
    Lane lane =
        monitoring.resources.add(new Lane("metrics", LANE_CAPACITY, Clock.SYSTEM, onFailure));
    lane.start();
    monitoring.resources.add(new JmxExporter(registry, lane)).start();
    registry.advanceWindowsOn(lane);
    return monitoring;
  }

  @Override
  public CompletableFuture<MetricsSnapshot> read() {
    Executor worker = BlockingTaskThreadPools.cpu();
    return CompletableFuture.supplyAsync(registry::refresh, worker)
        .thenApplyAsync(_ -> registry.read(), worker);
  }

  @Override
  public void close() {
    resources.close();
  }
}
