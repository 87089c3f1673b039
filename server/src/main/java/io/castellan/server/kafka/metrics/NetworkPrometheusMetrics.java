package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.network.ClientConnectionCounts;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.metrics.PrometheusTextWriter;
import io.castellan.server.metrics.SummaryMetricSnapshot;

/** Exports request counts, request latencies and client connections to Prometheus. Thread-safe. */
public final class NetworkPrometheusMetrics {
  private static final double[] QUANTILES = {0.5, 0.95, 0.99, 0.999};
  private static final double MICROS_PER_MILLI = 1000;

  private final KafkaApiHandlerRegistry handlers;
  private final ClientConnectionCounts clients;

  public NetworkPrometheusMetrics(
      KafkaApiHandlerRegistry handlers, ClientConnectionCounts clients) {
    this.handlers = handlers;
    this.clients = clients;
  }

  void addTo(PrometheusTextWriter text) {
    addRequests(text);
    addLatencies(text);
    addClients(text);
  }

  private void addRequests(PrometheusTextWriter text) {
    text.counter(
        "kafka_network_requestmetrics_requests_total",
        "Requests by API and version",
        samples -> {
          for (KafkaApiHandlerRegistry.ServedApi served : handlers.servedApis()) {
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
          for (KafkaApiHandlerRegistry.ServedApi served : handlers.servedApis()) {
            String request = served.api().displayName();
            addLatencies(samples, request, served.latencies().clientLatency());
            addLatencies(samples, request + "Follower", served.latencies().followerLatency());
          }
        });
  }

  private static void addLatencies(
      PrometheusTextWriter.Samples samples, String request, SummaryMetricSnapshot micros) {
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
}
