package io.castellan.server.zk.admin;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The server state that {@code mntr} reports at one point in time.
 *
 * @param mode the {@code server_state} value, such as "leader"
 * @param peerState the {@code peer_state} value, or null for a standalone server
 * @param reading the metric values
 */
record MntrMetricsSnapshot(String mode, @Nullable String peerState, MetricsSnapshot reading) {
  /** Formats the output of {@code mntr} as in ZooKeeper 3.6 and later. */
  String text() {
    StringBuilder text = new StringBuilder(16 * 1024);
    forEach((name, value) -> LegacyMntrFormatter.appendLine(text, name, value));
    return text.toString();
  }

  /** Returns the fields of the AdminServer's {@code monitor} command. */
  Map<String, @Nullable Object> fields() {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    forEach(fields::put);
    return fields;
  }

  /**
   * Visits the name-value pairs in output order. A summary metric becomes {@code avg_}, {@code
   * min_}, {@code max_}, {@code cnt_} and {@code sum_} values, plus percentiles if it tracks them.
   * For a metric that has one value per key, such as per namespace, the key is prefixed to the
   * metric name.
   */
  private void forEach(BiConsumer<String, Object> sink) {
    sink.accept("version", ZkServerVersion.TEXT);
    sink.accept("server_state", mode);
    if (peerState != null) {
      sink.accept("peer_state", peerState);
    }
    for (MetricsSnapshot.Family family : reading.families()) {
      for (MetricsSnapshot.Sample sample : family.samples()) {
        String key = sample.labels().get(MetricRegistry.KEY_LABEL);
        String name = key == null ? family.name() : key + "_" + family.name();
        Object value = sample.value();
        if (value instanceof SummaryMetricSnapshot summary) {
          flattenSummary(name, family.type(), summary, sink);
        } else {
          sink.accept(name, value);
        }
      }
    }
  }

  private static void flattenSummary(
      String name,
      MetricType type,
      SummaryMetricSnapshot reading,
      BiConsumer<String, Object> sink) {
    sink.accept("avg_" + name, reading.mean());
    sink.accept("min_" + name, reading.min());
    sink.accept("max_" + name, reading.max());
    sink.accept("cnt_" + name, reading.count());
    sink.accept("sum_" + name, reading.sum());
    if (type == MetricType.ADVANCED_SUMMARY) {
      sink.accept("p50_" + name, reading.percentile(0.50));
      sink.accept("p95_" + name, reading.percentile(0.95));
      sink.accept("p99_" + name, reading.percentile(0.99));
      sink.accept("p999_" + name, reading.percentile(0.999));
    }
  }
}
