package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.telemetry.Telemetry;
import io.castellan.server.metrics.PrometheusText;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Exports the metrics that clients have pushed (KIP-714) to Prometheus, under their OpenTelemetry
 * names.
 */
final class ClientMetrics {

  private ClientMetrics() {}

  static void addTo(PrometheusText text, Telemetry telemetry) {
    // Keyed by family and label set, because different names or labels can be equal once sanitized.
    Map<String, Map<String, Double>> gauges = new TreeMap<>();
    Map<String, Map<String, Double>> totals = new TreeMap<>();
    telemetry.read(
        (id, name, labels, total, value) -> {
          // A duplicate or reserved label would make Prometheus reject the whole scrape.
          Map<String, String> once = new TreeMap<>();
          once.put("client_instance_id", id.toString());
          labels.forEach((key, of) -> once.putIfAbsent(plain(key), of));
          once.keySet().removeIf(key -> key.startsWith("__"));
          // Prometheus treats an empty value as no label.
          once.values().removeIf(String::isEmpty);

          StringBuilder written = new StringBuilder();
          once.forEach((key, of) -> written.append(PrometheusText.label(key, of)));
          (total ? totals : gauges)
              .computeIfAbsent(
                  marked(plain(name)) + (total ? "_total" : ""), n -> new LinkedHashMap<>())
              .putIfAbsent(written.toString(), value);
        });
    for (String name : totals.keySet()) {
      // A family has one type, and a gauge "x.total" has the name of a counter "x".
      Map<String, Double> clashing = gauges.remove(name);
      if (clashing != null) {
        clashing.forEach(
            gauges.computeIfAbsent(name + "_gauge", n -> new LinkedHashMap<>())::putIfAbsent);
      }
    }
    gauges.forEach(
        (name, samples) ->
            text.gauge(name, "Metric reported by a client", out -> samples.forEach(out::accept)));
    totals.forEach(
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
  private static String plain(String name) {
    StringBuilder plain = new StringBuilder(name.length());
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      boolean letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
      plain.append(letter || (i > 0 && c >= '0' && c <= '9') ? c : '_');
    }
    return plain.isEmpty() ? "_" : plain.toString();
  }

  /** Prefixes non-standard names, so that a client cannot impersonate the broker's own metrics. */
  private static String marked(String name) {
    return name.startsWith("org_apache_kafka_") ? name : "client_" + name;
  }
}
