package io.castellan.server.console.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.console.history.PartitionTrafficEstimator.Rate;
import io.castellan.server.console.history.TimeSeriesKey.Measure;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConsumptionTrackerTest {
  private final ConsumptionTracker tracker = new ConsumptionTracker();
  private long nowMs;

  @Test
  void rateIsTheAdvanceOfTheCommittedOffsets() {
    assertEquals(Map.of(), sample(0, 100, 0));
    assertEquals(rate(15), sample(0, 120, 10));
    assertEquals(rate(0), sample(0, 120, 10));
  }

  @Test
  void firstCommitRewindAndDeletedRecordsAreNotConsumption() {
    sample(0, 100, -1);
    assertEquals(rate(0), sample(0, 100, 900));
    assertEquals(rate(5), sample(0, 0, 910));
    assertEquals(rate(0), sample(500, 0, 910));
    assertEquals(rate(10), sample(500, 520, 910));
  }

  @Test
  void outgoingSeriesAreStoredUnderMeasuresThatEarlierReleasesKnow() throws IOException {
    for (TimeSeriesKey key :
        List.of(
            new TimeSeriesKey(Measure.RECORDS_OUT, "billing", "orders"),
            TimeSeriesKey.ofCluster(Measure.BYTES_OUT))) {
      var bytes = new ByteArrayOutputStream();
      key.write(new DataOutputStream(bytes));

      assertEquals(
          key,
          TimeSeriesKey.read(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()))));
      assertTrue(
          new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()))
              .readUTF()
              .endsWith("_IN"));
    }
  }

  /** Takes a sample two seconds after the previous one. Each record has 100 bytes. */
  private Map<String, Map<String, Rate>> sample(long logStart, long... committed) {
    nowMs += 2_000;
    tracker.start(nowMs);
    for (int i = 0; i < committed.length; i++) {
      tracker.add(
          "billing",
          new PartitionId("orders", i),
          Position.at(committed[i]),
          new LogRange(logStart, 1_000),
          100);
    }
    return tracker.rates();
  }

  private static Map<String, Map<String, Rate>> rate(double records) {
    return Map.of("billing", Map.of("orders", new Rate(records, 100 * records)));
  }
}
