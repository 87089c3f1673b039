package io.castellan.server.console.history;

import java.util.function.Predicate;

/**
 * One line of a chart. Its values are the sum of stored time series for the same topic, broker or
 * group.
 *
 * @param key the key of the summed series in the result; it names the same topic, broker or group
 *     as the source series
 */
record ChartLineDefinition(String label, TimeSeriesKey key, Predicate<TimeSeriesKey> sources) {

  /** Returns a chart line that shows a single time series. */
  static ChartLineDefinition of(String label, TimeSeriesKey key) {
    return new ChartLineDefinition(label, key, key::equals);
  }
}
