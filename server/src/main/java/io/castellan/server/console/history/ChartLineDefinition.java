package io.castellan.server.console.history;

import java.util.function.Predicate;

/**
 * One line of a chart: the sum of stored time series that measure the same topic, broker or group.
 *
 * @param key identifies the sum in the result, and has the same subject as the summed series
 */
record ChartLineDefinition(String label, TimeSeriesKey key, Predicate<TimeSeriesKey> sources) {

  /** Selects a single series. */
  static ChartLineDefinition of(String label, TimeSeriesKey key) {
    return new ChartLineDefinition(label, key, key::equals);
  }
}
