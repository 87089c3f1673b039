package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Exports the metrics that clients have pushed (KIP-714) to Prometheus, under their OpenTelemetry
 * names.
 */
public final class ClientTelemetryExporter {

  private ClientTelemetryExporter() {}

  /** Declares the metrics that clients push, and the number of data points that were dropped. */
  public static void declare(MetricRegistry registry, ClientTelemetryManager telemetry) {
    registry.collector(() -> collect(telemetry));
    registry.counter(
        MetricDescriptor.of(
            "castellan_client_telemetry_dropped_total",
            "Client data points dropped because a telemetry limit was reached"),
        "",
        telemetry::droppedCount);
  }

  private static List<MetricsSnapshot.Family> collect(ClientTelemetryManager telemetry) {
    // Samples are keyed by Prometheus metric name and label set to remove duplicates, because
    // different client names or labels can become equal once sanitized.
    Map<String, Map<MetricLabels, Double>> gauges = new TreeMap<>();
    Map<String, Map<MetricLabels, Double>> counters = new TreeMap<>();
    telemetry.forEachSample((id, name, labels, isCounter, value) -> {
      // Remove duplicate and reserved labels, because they would make Prometheus reject the
      // whole scrape.
      Map<String, String> uniqueLabels = new TreeMap<>();
      uniqueLabels.put("client_instance_id", id.toString());
      labels.forEach((key, labelValue) -> uniqueLabels.putIfAbsent(sanitize(key), labelValue));
      uniqueLabels.keySet().removeIf(key -> key.startsWith("__"));
      // Drop labels with an empty value, which Prometheus treats as absent.
      uniqueLabels.values().removeIf(String::isEmpty);

      List<String> namesAndValues = new ArrayList<>();
      uniqueLabels.forEach(
          (key, labelValue) -> Collections.addAll(namesAndValues, key, labelValue));
      (isCounter ? counters : gauges)
          .computeIfAbsent(
              withClientPrefix(sanitize(name)) + (isCounter ? "_total" : ""),
              n -> new LinkedHashMap<>())
          .putIfAbsent(new MetricLabels(namesAndValues), value);
    });
    for (String name : counters.keySet()) {
      // A client's gauge "x.total" and counter "x" would both be exported as "x_total". Prometheus
      // allows only one type per metric name, so rename the gauge.
      Map<MetricLabels, Double> clashing = gauges.remove(name);
      if (clashing != null) {
        clashing.forEach(
            gauges.computeIfAbsent(name + "_gauge", n -> new LinkedHashMap<>())::putIfAbsent);
      }
    }
    List<MetricsSnapshot.Family> families = new ArrayList<>();
    gauges.forEach((name, values) -> families.add(family(name, MetricType.GAUGE, values)));
    counters.forEach((name, values) -> families.add(family(name, MetricType.COUNTER, values)));
    return families;
  }

  private static MetricsSnapshot.Family family(
      String name, MetricType type, Map<MetricLabels, Double> values) {
    List<MetricsSnapshot.Sample> samples = new ArrayList<>();
    values.forEach((labels, value) -> samples.add(new MetricsSnapshot.Sample(labels, value)));
    return new MetricsSnapshot.Family(
        MetricDescriptor.of(name, "Metric reported by a client"), type, samples);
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
