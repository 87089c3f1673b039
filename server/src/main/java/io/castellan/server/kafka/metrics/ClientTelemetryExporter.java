package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.metrics.PrometheusTextWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Exports the metrics that clients have pushed (KIP-714) to Prometheus, under their OpenTelemetry
 * names.
 */
final class ClientTelemetryExporter {

  private ClientTelemetryExporter() {}

  static void addTo(PrometheusTextWriter text, ClientTelemetryManager telemetry) {
    // Samples are keyed by Prometheus metric name and label set to remove duplicates, because
    // different client names or labels can become equal once sanitized.
    Map<String, Map<String, Double>> gauges = new TreeMap<>();
    Map<String, Map<String, Double>> counters = new TreeMap<>();
    telemetry.forEachSample(
        (id, name, labels, isCounter, value) -> {
          // A duplicate or reserved label would make Prometheus reject the whole scrape.
          Map<String, String> uniqueLabels = new TreeMap<>();
          uniqueLabels.put("client_instance_id", id.toString());
          labels.forEach((key, labelValue) -> uniqueLabels.putIfAbsent(sanitize(key), labelValue));
          uniqueLabels.keySet().removeIf(key -> key.startsWith("__"));
          // Prometheus treats an empty value as no label.
          uniqueLabels.values().removeIf(String::isEmpty);

          StringBuilder labelText = new StringBuilder();
          uniqueLabels.forEach(
              (key, labelValue) -> labelText.append(PrometheusTextWriter.label(key, labelValue)));
          (isCounter ? counters : gauges)
              .computeIfAbsent(
                  withClientPrefix(sanitize(name)) + (isCounter ? "_total" : ""),
                  n -> new LinkedHashMap<>())
              .putIfAbsent(labelText.toString(), value);
        });
    for (String name : counters.keySet()) {
      // A client's gauge "x.total" and counter "x" would both be exported as "x_total". Prometheus
      // allows only one type per metric name, so rename the gauge.
      Map<String, Double> clashing = gauges.remove(name);
      if (clashing != null) {
        clashing.forEach(
            gauges.computeIfAbsent(name + "_gauge", n -> new LinkedHashMap<>())::putIfAbsent);
      }
    }
    gauges.forEach(
        (name, samples) ->
            text.gauge(name, "Metric reported by a client", out -> samples.forEach(out::accept)));
    counters.forEach(
        (name, samples) ->
            text.counter(name, "Metric reported by a client", out -> samples.forEach(out::accept)));
    text.counter(
        "castellan_client_telemetry_dropped_total",
        "Client data points dropped because a telemetry limit was reached",
        out -> out.accept("", (double) telemetry.droppedCount()));
  }

  /**
   * Replaces the characters that Prometheus does not allow in names, such as dots, with
   * underscores.
   */
  private static String sanitize(String name) {
    StringBuilder sanitized = new StringBuilder(name.length());
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      boolean letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
      sanitized.append(letter || (i > 0 && c >= '0' && c <= '9') ? c : '_');
    }
    return sanitized.isEmpty() ? "_" : sanitized.toString();
  }

  /**
   * Adds the prefix {@code client_} to metric names outside {@code org.apache.kafka}, so that a
   * client cannot impersonate the broker's own metrics.
   */
  private static String withClientPrefix(String name) {
    return name.startsWith("org_apache_kafka_") ? name : "client_" + name;
  }
}
