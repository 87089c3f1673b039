package io.castellan.server.console.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.console.history.PartitionTrafficEstimator.Rate;
import org.junit.jupiter.api.Test;

/** Tests the traffic that is derived from a partition's end offset and size. */
class PartitionTrafficEstimatorTest {
  private final PartitionTrafficEstimator partition = new PartitionTrafficEstimator(0, 100, 10_000);

  @Test
  void segmentDeletionDoesNotLowerEstimatedBytesInRate() {
    assertEquals(new Rate(10, 500), partition.advance(2_000, 120, 11_000));
    assertEquals(new Rate(30, 1_500), partition.advance(3_000, 150, 4_000));
  }

  @Test
  void appendedBytesAreNotCountedAgainWhenHighWatermarkAdvances() {
    assertEquals(new Rate(0, 700), partition.advance(1_000, 100, 10_700));
    assertEquals(new Rate(7, 0), partition.advance(2_000, 107, 10_700));
  }

  @Test
  void logTruncationReportsZeroTrafficInsteadOfNegativeRate() {
    assertEquals(Rate.ZERO, partition.advance(1_000, 0, 0));
    assertEquals(new Rate(5, 50), partition.advance(2_000, 5, 50));
  }

  @Test
  void recordRateIsReportedWhenLogSizeIsUnknown() {
    assertEquals(
        new Rate(5, Double.NaN),
        partition.advance(1_000, 105, PartitionTrafficEstimator.UNKNOWN_SIZE));
  }

  @Test
  void recordSizeIsRightWhenRecordsAreSeenBeforeTheirBytes() {
    partition.advance(1_000, 160, 10_000);
    partition.advance(2_000, 200, 12_000);

    assertEquals(20, partition.bytesPerRecord(0));
  }
}
