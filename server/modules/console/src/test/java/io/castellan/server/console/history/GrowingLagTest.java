package io.castellan.server.console.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests which sequences of lag samples count as growing lag. */
class GrowingLagTest {
  @Test
  void lagThatRisesDespiteCommitsIsReportedAsGrowing() {
    assertEquals(List.of(new GrowingLag("group", "topic", 10, 90)), find(10, 40, 60, 30, 70, 90));
  }

  @Test
  void lagThatDropsBackAfterEveryCommitIsNotReportedAsGrowing() {
    assertEquals(List.of(), find(1, 500, 2, 400, 3, 600));
  }

  @Test
  void constantLagOrSingleSpikeIsNotReportedAsGrowing() {
    assertEquals(List.of(), find(50, 50, 50, 50, 50, 50));
    assertEquals(List.of(), find(0, 0, 0, 0, 900, 900));
  }

  @Test
  void lagOfNewOrDeletedGroupIsNotReportedAsGrowing() {
    assertEquals(List.of(), find(Float.NaN, Float.NaN, 3, 4, 5, 6));
    assertEquals(List.of(), find(1, 2, 3, 4, 5, Float.NaN));
  }

  private static List<GrowingLag> find(float... lags) {
    MetricSampleTable table = new MetricSampleTable();
    for (int i = 0; i < lags.length; i++) {
      table.append(i, Map.of(TimeSeriesKey.ofLag("group", "topic"), lags[i]), 1);
    }
    return GrowingLag.find(table);
  }
}
