package io.castellan.server.copy.mirror;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.copy.Copier;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyCursor;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.prometheus.PrometheusEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** A mirror's Prometheus metrics. The mirror's thread sets the field. */
final class MirrorMetrics {
  volatile int refusedTopics;

  private final Copier copier;
  private final List<PeriodicUpdate> updates;

  MirrorMetrics(Copier copier, List<PeriodicUpdate> updates) {
    this.updates = updates;
    this.copier = copier;
  }

  void serve(String listener, CopyContext context) throws IOException {
    if (!listener.matches(".+:\\d+")) {
      throw new ConfigException("--metrics must be HOST:PORT, such as 0.0.0.0:9404");
    }
    HostPort address = HostPort.parse("--metrics", listener, 0);
    MetricRegistry registry = new MetricRegistry();
    PerEntityMetrics<CopyCursor> partitions =
        registry.forEach(
            copier::cursors,
            cursor ->
                MetricLabels.of(
                    "topic",
                    cursor.id.topic(),
                    "partition",
                    Integer.toString(cursor.id.partition())));
    partitions.gauge(metric("lag", "The offsets that are left to copy."), CopyCursor::lag);
    registry
        .forEach(
            () -> List.of(CopyCursor.State.values()),
            state -> MetricLabels.of("state", state.name().toLowerCase(Locale.ROOT)))
        .gauge(
            metric(
                "partitions",
                "The partitions that are being copied, wait for a retry, or are stopped."),
            state -> copier.cursors().stream().filter(cursor -> cursor.state() == state).count());
    registry.counter(
        metric("bytes_total", "The bytes that this process has copied."),
        "bytes",
        copier::copiedBytes);
    registry.gauge(
        metric("refused_topics", "The chosen topics that are not followed."), () -> refusedTopics);
    registry.gauge(
        metric(
            "last_update_seconds",
            "When topics, configs and groups' offsets were last copied without a failure."),
        () -> updates.stream().mapToLong(PeriodicUpdate::succeededAtMs).min().orElse(0) / 1000);
    context
        .resources()
        .add(
            new PrometheusEndpoint(
                context.transport(),
                new InetSocketAddress(address.host(), address.port()),
                () -> CompletableFuture.completedFuture(registry.read()),
                true));
  }

  private static MetricDescriptor metric(String name, String help) {
    return MetricDescriptor.of("castellan_mirror_" + name, help);
  }
}
