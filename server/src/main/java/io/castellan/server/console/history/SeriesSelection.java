package io.castellan.server.console.history;

import java.util.function.Predicate;

/**
 * One line of a chart: the sum of stored time series that measure the same topic, broker or group.
 *
 * @param key identifies the sum in the result, and has the same subject as the summed series
 */
record SeriesSelection(String label, SeriesKey key, Predicate<SeriesKey> sources) {

  /** Selects a single series. */
  static SeriesSelection of(String label, SeriesKey key) {
    return new SeriesSelection(label, key, key::equals);
  }
}
