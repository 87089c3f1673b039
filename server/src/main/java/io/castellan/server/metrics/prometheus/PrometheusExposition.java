package io.castellan.server.metrics.prometheus;

import io.castellan.server.metrics.JvmMetrics;
import io.castellan.server.metrics.MetricsSource;
import io.castellan.server.metrics.PrometheusTextWriter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Builds the response to a Prometheus scrape of the servers in this process. */
public final class PrometheusExposition {
  /** The content type of a scrape response. */
  public static final String CONTENT_TYPE = PrometheusTextWriter.CONTENT_TYPE;

  /** Half of Prometheus's default scrape timeout. */
  private static final long READ_TIMEOUT_MS = 5_000;

  private PrometheusExposition() {}

  /**
   * Returns the metrics of the given servers, followed by those of the JVM. A server that does not
   * respond in time is left out. Blocks, so it must not be called on an event loop or a lane.
   */
  public static String scrape(List<MetricsSource> servers) {
    List<CompletableFuture<String>> reads =
        servers.stream()
            .map(
                server ->
                    server.read().completeOnTimeout("", READ_TIMEOUT_MS, TimeUnit.MILLISECONDS))
            .toList();
    StringBuilder text = new StringBuilder();
    reads.forEach(read -> text.append(read.join()));
    PrometheusTextWriter jvm = new PrometheusTextWriter();
    JvmMetrics.addTo(jvm);
    return text.append(jvm).toString();
  }
}
