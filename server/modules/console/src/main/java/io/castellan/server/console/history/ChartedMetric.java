package io.castellan.server.console.history;

/** The metric that a console chart displays. */
public enum ChartedMetric {
  RECORDS_IN(Unit.RECORDS_PER_SECOND, true),
  BYTES_IN(Unit.BYTES_PER_SECOND, true),
  SIZE(Unit.BYTES, true),
  UNHEALTHY_PARTITIONS(Unit.COUNT, false),
  LIVE_BROKERS(Unit.COUNT, false),
  LAG(Unit.RECORDS, true),
  RECORDS_OUT(Unit.RECORDS_PER_SECOND, true),
  BYTES_OUT(Unit.BYTES_PER_SECOND, true);

  /** The unit of a chart's values. */
  public enum Unit {
    RECORDS_PER_SECOND,
    BYTES_PER_SECOND,
    BYTES,
    RECORDS,
    COUNT,
    MESSAGES_PER_SECOND,
    MESSAGES
  }

  final Unit unit;
  private final boolean perTopic;

  ChartedMetric(Unit unit, boolean perTopic) {
    this.unit = unit;
    this.perTopic = perTopic;
  }

  /** Returns whether the metric is kept for each group. */
  boolean isPerGroup() {
    return this == LAG || this == RECORDS_OUT;
  }

  /** Returns whether the metric is also kept for each topic. */
  boolean isPerTopic() {
    return perTopic;
  }
}
