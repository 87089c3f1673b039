package io.castellan.server.console.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A consumer group whose lag in a topic keeps growing.
 *
 * @param fromLag the lowest lag, in records, in the first third of the observed period
 * @param toLag the lag in the latest sample
 */
public record GrowingLag(String group, String topic, long fromLag, long toLag) {

  /**
   * Returns the consumer lags that grew throughout the sampled period, largest first.
   *
   * <p>The lag of a healthy group rises and falls with every commit, so the period is split into
   * thirds. A lag counts as growing if its minimum rises from each third to the next. In addition,
   * the minimum of the last third must exceed the maximum of the first third.
   */
  static List<GrowingLag> find(MetricSampleTable lags) {
    int rows = lags.rowCount();
    if (rows < 3) {
      return List.of();
    }
    List<GrowingLag> growing = new ArrayList<>();
    for (TimeSeriesKey key : lags.keys()) {
      DoubleSummaryStatistics first = statistics(lags, key, 0, rows / 3);
      DoubleSummaryStatistics middle = statistics(lags, key, rows / 3, rows - rows / 3);
      DoubleSummaryStatistics last = statistics(lags, key, rows - rows / 3, rows);
      float latest = lags.get(rows - 1, key);
      if (!Float.isNaN(latest)
          && first.getMin() < middle.getMin()
          && middle.getMin() < last.getMin()
          && first.getMax() < last.getMin()) {
        growing.add(
            new GrowingLag(key.subject(), key.topic(), (long) first.getMin(), (long) latest));
      }
    }
    growing.sort(Comparator.comparingLong(GrowingLag::toLag).reversed());
    return growing;
  }

  private static DoubleSummaryStatistics statistics(
      MetricSampleTable lags, TimeSeriesKey key, int fromRow, int toRow) {
    return IntStream.range(fromRow, toRow)
        .mapToDouble(row -> lags.get(row, key))
        .filter(value -> !Double.isNaN(value))
        .summaryStatistics();
  }
}
