package io.castellan.server.metrics.jmx;

import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.metrics.ThreadUtilizationSample;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Builds the attributes of one MBean, with the names that Apache Kafka uses for each metric type.
 */
final class MetricAttributes {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final List<String> PERCENTILES = List.of("50", "75", "95", "98", "99", "999");

  private final Map<String, Supplier<Object>> attributes = new LinkedHashMap<>();
  private final Function<LongSupplier, EwmaMeter> newMeter;

  /**
   * Creates an empty set of MBean attributes.
   *
   * @param newMeter creates a meter that tracks the rates of the given counter
   */
  MetricAttributes(Function<LongSupplier, EwmaMeter> newMeter) {
    this.newMeter = newMeter;
  }

  /**
   * Adds the MBean attributes for one metric. {@code value} supplies the metric's current value.
   */
  void add(PerEntityMetrics.Metric<?> metric, Supplier<Object> value) {
    MetricDescriptor descriptor = metric.descriptor();
    switch (metric.type()) {
      case GAUGE -> attributes.put(descriptor.isAttribute() ? descriptor.name() : "Value", value);
      case COUNTER -> {
        LongSupplier count = () -> (Long) value.get();
        if (descriptor.isAttribute()) {
          addTotalAndRate(descriptor.name(), count);
        } else {
          addMeter(count, metric.unit(), "SECONDS", 1);
        }
      }
      case TIME_SHARE ->
          addMeter(
              () -> ((ThreadUtilizationSample) value.get()).nanos(),
              metric.unit(),
              "NANOSECONDS",
              NANOS_PER_SECOND);
      case HISTOGRAM, SIZE_HISTOGRAM -> {
        if (descriptor.isAttribute()) {
          addPercentiles(
              descriptor.name(),
              () -> (SummaryMetricSnapshot) value.get(),
              metric.type().divisor());
        } else {
          addHistogram(() -> (SummaryMetricSnapshot) value.get(), metric.type().divisor());
        }
      }
      case TIMER -> {
        addHistogram(() -> (SummaryMetricSnapshot) value.get(), metric.type().divisor());
        addMeter(() -> ((SummaryMetricSnapshot) value.get()).count(), metric.unit(), "SECONDS", 1);
        attributes.put("LatencyUnit", () -> "MILLISECONDS");
      }
      case BASIC_SUMMARY, ADVANCED_SUMMARY ->
          throw new IllegalArgumentException(
              "A ZooKeeper summary has no MBean: " + descriptor.name());
    }
  }

  /** Returns the MBean attributes by name, in the order in which they were added. */
  Map<String, Supplier<Object>> toMap() {
    // Use a compact map for a single attribute. This saves memory, because a broker has a dozen
    // such MBeans per partition.
    return attributes.size() == 1 ? Map.copyOf(attributes) : attributes;
  }

  /**
   * Adds a cumulative MBean attribute, such as {@code incoming-byte-total}, and the matching rate
   * attribute, such as {@code incoming-byte-rate}.
   */
  private void addTotalAndRate(String name, LongSupplier count) {
    EwmaMeter meter = newMeter.apply(count);
    attributes.put(name.substring(0, name.lastIndexOf('-')) + "-rate", meter::oneMinuteRate);
    attributes.put(name, () -> (double) count.getAsLong());
  }

  private void addMeter(LongSupplier count, String eventType, String rateUnit, double divisor) {
    EwmaMeter meter = newMeter.apply(count);
    attributes.put("Count", count::getAsLong);
    attributes.put("EventType", () -> eventType);
    attributes.put("RateUnit", () -> rateUnit);
    attributes.put("MeanRate", () -> meter.meanRate() / divisor);
    attributes.put("OneMinuteRate", () -> meter.oneMinuteRate() / divisor);
    attributes.put("FiveMinuteRate", () -> meter.fiveMinuteRate() / divisor);
    attributes.put("FifteenMinuteRate", () -> meter.fifteenMinuteRate() / divisor);
  }

  /** Adds attributes such as {@code event-queue-time-ms-p99}. */
  private void addPercentiles(String name, Supplier<SummaryMetricSnapshot> values, double divisor) {
    attributes.put(name + "-max", () -> values.get().percentile(1) / divisor);
    for (String digits : List.of("50", "95", "99", "999")) {
      double quantile = Double.parseDouble("0." + digits);
      attributes.put(name + "-p" + digits, () -> values.get().percentile(quantile) / divisor);
    }
  }

  private void addHistogram(Supplier<SummaryMetricSnapshot> values, double divisor) {
    attributes.put("Count", () -> values.get().count());
    attributes.put("Min", () -> values.get().min() / divisor);
    attributes.put("Max", () -> values.get().max() / divisor);
    attributes.put("Mean", () -> values.get().mean() / divisor);
    attributes.put("StdDev", () -> values.get().standardDeviation() / divisor);
    for (String digits : PERCENTILES) {
      double quantile = Double.parseDouble("0." + digits);
      attributes.put(digits + "thPercentile", () -> values.get().percentile(quantile) / divisor);
    }
  }
}
