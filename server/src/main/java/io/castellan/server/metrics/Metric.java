package io.castellan.server.metrics;

/** A named metric that any thread can read at any time. */
sealed interface Metric permits CounterMetric, KeyedCounters, SummaryMetric, KeyedSummaryMetrics {
  /** Returns the name under which the metric is exported. */
  String name();

  /** Returns the current value. */
  MetricsSnapshot.Value reading();

  /**
   * Resets the metric. May be called on any thread; concurrent updates may or may not be counted.
   */
  void reset();
}
