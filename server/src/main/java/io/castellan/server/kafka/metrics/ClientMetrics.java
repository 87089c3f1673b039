package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.telemetry.Telemetry;
import io.castellan.server.metrics.PrometheusText;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** What clients have pushed of their own metrics, under the names that OpenTelemetry gives them. */
final class ClientMetrics {

  private ClientMetrics() {}

  static void addTo(PrometheusText text, Telemetry telemetry) {
    // By family and label set: names and labels that differ may be equal once they are sanitized.
    Map<String, Map<String, Double>> gauges = new TreeMap<>();
    Map<String, Map<String, Double>> totals = new TreeMap<>();
    telemetry.read(
        (id, name, labels, total, value) -> {
          // A label that stands twice, or is Prometheus' own, would cost the whole page.
          Map<String, String> once = new TreeMap<>();
          once.put("client_instance_id", id.toString());
          labels.forEach((key, of) -> once.putIfAbsent(plain(key), of));
          once.keySet().removeIf(key -> key.startsWith("__"));
          once.values().removeIf(String::isEmpty); // to Prometheus the same as no label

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
            text.gauge(name, "told by clients", out -> samples.forEach(out::accept)));
    totals.forEach(
        (name, samples) ->
            text.counter(name, "told by clients", out -> samples.forEach(out::accept)));
    text.counter(
        "castellan_client_telemetry_dropped_total",
        "numbers of clients that were dropped because there were too many",
        out -> out.accept("", (double) telemetry.droppedCount()));
  }

  /** Names and labels may hold letters, digits and underscores; clients put dots into them. */
  private static String plain(String name) {
    StringBuilder plain = new StringBuilder(name.length());
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      boolean letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
      plain.append(letter || (i > 0 && c >= '0' && c <= '9') ? c : '_');
    }
    return plain.isEmpty() ? "_" : plain.toString();
  }

  /** What does not say that it is a client's is told so: it must not pass for the broker's own. */
  private static String marked(String name) {
    return name.startsWith("org_apache_kafka_") ? name : "client_" + name;
  }
}
