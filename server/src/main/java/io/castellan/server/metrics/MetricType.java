package io.castellan.server.metrics;

/** The kinds of metrics. The kind determines the type of a value and how exporters present it. */
public enum MetricType {
  /** A number or a string that can change freely. */
  GAUGE,

  /** A total that only grows. JMX also reports its rates. */
  COUNTER,

  /** A {@link ThreadTimeRatio}: the part of the time that threads spend in some state. */
  TIME_SHARE,

  /** A distribution of durations, recorded in microseconds and exported in milliseconds. */
  HISTOGRAM,

  /** A {@link #HISTOGRAM} for which JMX also reports the rate of events. */
  TIMER,

  /** A ZooKeeper summary: count, sum, mean, minimum and maximum, and the median for Prometheus. */
  BASIC_SUMMARY,

  /** A {@link #BASIC_SUMMARY} with more percentiles. */
  ADVANCED_SUMMARY;

  boolean isDistribution() {
    return this != GAUGE && this != COUNTER && this != TIME_SHARE;
  }
}
