package io.castellan.server.metrics;

/** The kinds of metrics. The kind determines the type of a value and how exporters present it. */
public enum MetricType {
  /** A gauge, which reports a current value. The value is a number or a string. */
  GAUGE,

  /** A counter, whose value only increases. JMX also reports how fast it increases. */
  COUNTER,

  /**
   * The fraction of time that threads spend in a given state, such as idle. The value is a {@link
   * ThreadUtilizationSample}.
   */
  TIME_SHARE,

  /** A distribution of durations, recorded in microseconds and exported in milliseconds. */
  HISTOGRAM,

  /** A {@link #HISTOGRAM} for which JMX also reports the rate of events. */
  TIMER,

  /** A distribution of sizes in bytes. */
  SIZE_HISTOGRAM,

  /** A ZooKeeper summary: count, sum, mean, minimum and maximum, and the median for Prometheus. */
  BASIC_SUMMARY,

  /**
   * A ZooKeeper summary metric that reports more percentiles than a {@link #BASIC_SUMMARY}, which
   * has only the median.
   */
  ADVANCED_SUMMARY;

  /** Returns by what a recorded value of a histogram or timer is divided for export. */
  public double divisor() {
    return this == SIZE_HISTOGRAM ? 1 : 1000;
  }

  boolean isDistribution() {
    return this != GAUGE && this != COUNTER && this != TIME_SHARE;
  }
}
