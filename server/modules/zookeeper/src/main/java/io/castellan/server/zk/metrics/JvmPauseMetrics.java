package io.castellan.server.zk.metrics;

import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SummaryMetric;

/** The JVM pause time metric. Owned by the pause monitor's lane. */
public final class JvmPauseMetrics {
  private final SummaryMetric pauseMs;

  /**
   * Registers the {@code jvm_pause_time_ms} metric. Called only if the JVM pause monitor is
   * enabled.
   */
  public JvmPauseMetrics(MetricRegistry registry) {
    pauseMs = registry.summary("jvm_pause_time_ms", SummaryMetric.Detail.ADVANCED);
  }

  /**
   * Records how much longer than requested one sleep of the JVM pause monitor took, which is
   * usually zero.
   */
  public void onPause(long ms) {
    pauseMs.add(ms);
  }
}
