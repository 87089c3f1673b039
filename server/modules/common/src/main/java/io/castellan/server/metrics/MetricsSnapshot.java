package io.castellan.server.metrics;

import java.util.List;
import java.util.function.Supplier;

/**
 * A snapshot of all metrics in a registry. Gauges come first, then the other metrics, each group
 * sorted by name. Any thread may format the snapshot for output. Gauges that are slow to compute
 * are not evaluated until it is formatted.
 */
public record MetricsSnapshot(List<Family> families) {
  /** A snapshot without metrics. */
  public static final MetricsSnapshot EMPTY = new MetricsSnapshot(List.of());

  /** One metric with the current values of all its time series. */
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
    /**
     * Returns the sample's value, computing it now if that was deferred. It is a number, a string,
     * a {@link ThreadUtilizationSample} or a {@link SummaryMetricSnapshot}.
     */
    public Object value() {
      return reading instanceof Supplier<?> slow ? slow.get() : reading;
    }
  }
}
