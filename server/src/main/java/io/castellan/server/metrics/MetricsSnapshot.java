package io.castellan.server.metrics;

import java.util.List;
import java.util.function.Supplier;

/**
 * The values of all metrics in a registry, with gauges first and each part sorted by name. Any
 * thread may write it out, and that thread evaluates the slow gauges.
 */
public record MetricsSnapshot(List<Family> families) {
  /** A snapshot without metrics. */
  public static final MetricsSnapshot EMPTY = new MetricsSnapshot(List.of());

  /** The time series of one metric. */
  public record Family(MetricDescriptor descriptor, MetricType type, List<Sample> samples) {
    public String name() {
      return descriptor.name();
    }
  }

  /**
   * The value of one time series.
   *
   * @param reading the value, or a {@link Supplier} of it if it is slow to compute
   */
  public record Sample(MetricLabels labels, Object reading) {
    /** Returns a number, a string, a {@link ThreadTimeRatio} or a {@link SummaryMetricSnapshot}. */
    public Object value() {
      return reading instanceof Supplier<?> slow ? slow.get() : reading;
    }
  }
}
