package io.castellan.server.kafka.partition;

import io.castellan.server.metrics.MetricRegistry;

/** Reads gauges in tests. */
final class GaugeReader {
  private GaugeReader() {}

  /** Returns the current value of the gauge with the given MBean name, such as {@code MaxLag}. */
  static int read(MetricRegistry metrics, String name) {
    return metrics.read().families().stream()
        .filter(family -> family.name().equals(name))
        .map(family -> ((Number) family.samples().get(0).value()).intValue())
        .findFirst()
        .orElseThrow();
  }
}
