package io.castellan.server.console.history;

import java.util.function.Predicate;

/**
 * Defines one line of a metrics chart as the sum of several stored time series.
 *
 * @param key identifies the resulting time series; it names the same topic, broker or group as the
 *     series that are summed
 */
record ChartLineDefinition(String label, TimeSeriesKey key, Predicate<TimeSeriesKey> sources) {

  /** Returns a chart line that shows a single time series. */
  static ChartLineDefinition of(String label, TimeSeriesKey key) {
    return new ChartLineDefinition(label, key, key::equals);
  }
}
