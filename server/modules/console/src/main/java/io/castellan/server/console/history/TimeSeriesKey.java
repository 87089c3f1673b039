package io.castellan.server.console.history;

/**
 * Identifies one time series.
 *
 * @param subject the topic, broker id or group that is measured; empty for the cluster
 * @param topic the topic of a group's lag; otherwise empty
 */
record TimeSeriesKey(Measure measure, String subject, String topic) {

  /**
   * The quantity that a time series measures. The names of these constants are stored in the metric
   * history files.
   */
  enum Measure {
    RECORDS_IN,
    BYTES_IN,
    SIZE,
    BROKER_SIZE,
    UNDER_REPLICATED_PARTITIONS,
    OFFLINE_PARTITIONS,
    LIVE_BROKERS,
    LAG
  }

  static TimeSeriesKey ofCluster(Measure measure) {
    return of(measure, "");
  }

  static TimeSeriesKey of(Measure measure, String subject) {
    return new TimeSeriesKey(measure, subject, "");
  }

  static TimeSeriesKey ofLag(String group, String topic) {
    return new TimeSeriesKey(Measure.LAG, group, topic);
  }

  /**
   * Reduces the samples of one interval to a single value. Most metrics use the mean. Health
   * metrics, such as offline partitions, use their worst value, so that a short outage stays
   * visible.
   */
  float downsample(float min, float mean, float max) {
    return switch (measure) {
      case UNDER_REPLICATED_PARTITIONS, OFFLINE_PARTITIONS -> max;
      case LIVE_BROKERS -> min;
      default -> mean;
    };
  }
}
