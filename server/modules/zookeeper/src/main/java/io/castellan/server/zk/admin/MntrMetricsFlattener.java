package io.castellan.server.zk.admin;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.MetricType;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.SummaryMetricSnapshot;

/**
 * Flattens the current metric values into the name-value pairs that {@code mntr} and the {@code
 * monitor} command report. A summary metric becomes {@code avg_}, {@code min_}, {@code max_},
 * {@code cnt_} and {@code sum_} values, plus percentiles if it tracks them. For a metric that has
 * one value per key, such as per namespace, the key is prefixed to the metric name.
 */
final class MntrMetricsFlattener {
  /** A callback that receives each name-value pair that {@code mntr} reports, in output order. */
  interface Sink {
    /**
     * Called with the name and value of one {@code mntr} metric. The value is a long or a double.
     */
    void accept(String name, Number value);
  }

  private MntrMetricsFlattener() {}

  static void forEach(MetricsSnapshot reading, Sink sink) {
    for (MetricsSnapshot.Family family : reading.families()) {
      for (MetricsSnapshot.Sample sample : family.samples()) {
        String key = sample.labels().get(MetricRegistry.KEY_LABEL);
        String name = key == null ? family.name() : key + "_" + family.name();
        Object value = sample.value();
        if (value instanceof SummaryMetricSnapshot summary) {
          flattenSummary(name, family.type(), summary, sink);
        } else {
          sink.accept(name, (Number) value);
        }
      }
    }
  }

  private static void flattenSummary(
      String name, MetricType type, SummaryMetricSnapshot reading, Sink sink) {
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
