package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.ServerMetricsReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the response to a Prometheus scrape. */
public final class PrometheusExposition {
  /** The content type of a scrape response. */
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final Logger log = LoggerFactory.getLogger(PrometheusExposition.class);

  /**
   * How long a scrape waits for a server's metrics: half of Prometheus's default scrape timeout.
   */
  private static final long READ_TIMEOUT_MS = 5_000;

  private PrometheusExposition() {}

  /**
   * Returns the metrics of the given servers, followed by those of the JVM. A server that does not
   * respond in time is left out. Blocks, so it must not be called on an event loop or a lane.
   */
  public static PrometheusScrapeBody scrape(List<ServerMetricsReader> servers) {
    PrometheusWriter families = read(servers);
    JvmMetrics.addTo(families);
    return families.toBody();
  }

  /** Formats one server's metrics in the Prometheus text format. */
  public static PrometheusScrapeBody format(MetricsSnapshot snapshot, boolean includeJvmMetrics) {
    PrometheusWriter families = new PrometheusWriter();
    new PrometheusConverter(families).add(snapshot);
    if (includeJvmMetrics) {
      JvmMetrics.addTo(families);
    }
    return families.toBody();
  }

  private static PrometheusWriter read(List<ServerMetricsReader> servers) {
    List<CompletableFuture<MetricsSnapshot>> reads =
        servers.stream()
            .map(server ->
                server
                    .read()
                    .orTimeout(READ_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .exceptionally(PrometheusExposition::onReadFailure))
            .toList();
    PrometheusWriter families = new PrometheusWriter();
    PrometheusConverter converter = new PrometheusConverter(families);
    for (CompletableFuture<MetricsSnapshot> read : reads) {
      MetricsSnapshot snapshot = read.join();
      converter.add(snapshot);
      converter.addAliases(snapshot);
    }
    return families;
  }

  private static MetricsSnapshot onReadFailure(Throwable cause) {
    log.warn(
        "Failed to read a server's metrics; they are missing from this Prometheus scrape reason={}",
        cause.toString());
    return MetricsSnapshot.EMPTY;
  }
}
