package io.castellan.server.zk.admin;

import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.SummaryMetric;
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
    /** Accepts one metric, whose value is a long or a double. */
    void accept(String name, Number value);
  }

  private MntrMetricsFlattener() {}

  static void forEach(MetricsSnapshot reading, Sink sink) {
    for (MetricsSnapshot.Value value : reading.values()) {
      if (value instanceof MetricsSnapshot.GaugeValue gauge) {
        sink.accept(gauge.name(), gauge.value().get());
      } else if (value instanceof MetricsSnapshot.GaugeSetValue set) {
        set.values().forEach((key, number) -> sink.accept(key + "_" + set.name(), number));
      } else if (value instanceof MetricsSnapshot.CounterValue counter) {
        sink.accept(counter.name(), counter.value());
      } else if (value instanceof MetricsSnapshot.CounterSetValue set) {
        set.values().forEach((key, number) -> sink.accept(key + "_" + set.name(), number));
      } else if (value instanceof MetricsSnapshot.SummaryValue summary) {
        flattenSummary(summary.name(), summary.detail(), summary.reading(), sink);
      } else if (value instanceof MetricsSnapshot.SummarySetValue set) {
        set.readings()
            .forEach(
                (key, summaryReading) ->
                    flattenSummary(key + "_" + set.name(), set.detail(), summaryReading, sink));
      }
    }
  }

  private static void flattenSummary(
      String name, SummaryMetric.Detail detail, SummaryMetricSnapshot reading, Sink sink) {
    sink.accept("avg_" + name, reading.mean());
    sink.accept("min_" + name, reading.min());
    sink.accept("max_" + name, reading.max());
    sink.accept("cnt_" + name, reading.count());
    sink.accept("sum_" + name, reading.sum());
    if (detail == SummaryMetric.Detail.ADVANCED) {
      sink.accept("p50_" + name, reading.percentile(0.50));
      sink.accept("p95_" + name, reading.percentile(0.95));
      sink.accept("p99_" + name, reading.percentile(0.99));
      sink.accept("p999_" + name, reading.percentile(0.999));
    }
  }
}
