package io.castellan.server.metrics;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * A snapshot of all metrics in a registry, with gauges first and each kind sorted by name. Any
 * thread may write it out, and that thread evaluates the slow gauges.
 */
public record MetricsSnapshot(List<Value> values) {
  /** The value of one metric. */
  public sealed interface Value
      permits GaugeValue,
          GaugeSetValue,
          CounterValue,
          CounterSetValue,
          SummaryValue,
          SummarySetValue {
    /** Returns the metric's name. */
    String name();
  }

  /**
   * The value of a gauge.
   *
   * @param value supplies the number
   */
  public record GaugeValue(String name, Supplier<Number> value) implements Value {}

  /** The current values of a gauge that has one value per key. */
  public record GaugeSetValue(String name, Map<String, Number> values) implements Value {}

  /** The value of a counter. */
  public record CounterValue(String name, long value) implements Value {}

  /** The values of a counter per key. */
  public record CounterSetValue(String name, Map<String, Long> values) implements Value {}

  /** The statistics of a summary metric, such as its count, mean and percentiles. */
  public record SummaryValue(
      String name, SummaryMetric.Detail detail, SummaryMetricSnapshot reading) implements Value {}

  /** The statistics of a keyed summary metric, with one distribution per key. */
  public record SummarySetValue(
      String name, SummaryMetric.Detail detail, Map<String, SummaryMetricSnapshot> readings)
      implements Value {}
}
