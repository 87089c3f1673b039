package io.castellan.server.console.history;

import java.util.function.Predicate;

/**
 * One line of a chart: the sum of some stored series that have the same subject.
 *
 * @param key identifies the sum in the result, and has the subject of the sources
 */
record SeriesSelection(String label, SeriesKey key, Predicate<SeriesKey> sources) {

  /** Selects a single series. */
  static SeriesSelection of(String label, SeriesKey key) {
    return new SeriesSelection(label, key, key::equals);
  }
}
