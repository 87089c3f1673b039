package io.castellan.server.metrics;

/**
 * A histogram as the metrics exporters see it, without the methods that record values. Thread-safe.
 */
public interface ReadOnlyHistogram {
  /** Returns the statistics of the recorded values. */
  SummaryMetricSnapshot read();

  /**
   * Advances the window of recent values that percentiles cover. Called by one thread, every {@link
   * MetricRegistry#WINDOW_STEP_MS}.
   */
  void advanceWindow();
}
