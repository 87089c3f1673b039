package io.castellan.compat.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests that the soak test's checks accept correct histories and reject each kind of violation. */
class SoakViolationDetectionTest {
  private final ExactlyOnceInOrderChecker checker = new ExactlyOnceInOrderChecker();

  @Test
  void acceptsUnacknowledgedTransactionsWhetherOrNotTheyWereCommitted() {
    // The producer got no response to its commits of transactions 2 and 4. Transaction 2 was in
    // fact committed, and transaction 4 was not.
    for (int partition = 0; partition < SoakCluster.PARTITIONS; partition++) {
      receive(partition, 1, 0);
      receive(partition, 2, 1);
      receive(partition, 3, 1);
      receive(partition, 5, 3);
    }
    assertTrue(checker.hasReceived("p", 5));
    checker.checkPartitionsAgree("p");
  }

  @Test
  void rejectsAGapInTheSequence() {
    receive(0, 1, 0);
    assertViolation("lost", () -> receive(0, 3, 2));
  }

  @Test
  void rejectsALostFirstRecord() {
    assertViolation("lost", () -> receive(0, 2, 1));
  }

  @Test
  void rejectsADuplicateRecord() {
    receive(0, 1, 0);
    assertViolation("duplicated", () -> receive(0, 1, 0));
  }

  @Test
  void rejectsAnAbortedRecord() {
    assertViolation(
        "aborted", () -> checker.accept(0, new SequenceNumberedSoakRecord("p", 1, 0, true)));
  }

  @Test
  void detectsLastRecordMissingFromOnePartition() {
    receive(0, 1, 0);
    receive(1, 1, 0);
    assertFalse(checker.hasReceived("p", 1));
  }

  @Test
  void rejectsATransactionThatIsVisibleInOnlyOnePartition() {
    receive(1, 1, 0);
    for (int partition = 0; partition < SoakCluster.PARTITIONS; partition++) {
      receive(partition, 2, 0);
    }
    assertViolation("different records", () -> checker.checkPartitionsAgree("p"));
  }

  @Test
  void rejectsARecordWithAnyChangedByte() {
    SequenceNumberedSoakRecord record = new SequenceNumberedSoakRecord("p", 7, 6, false);
    assertEquals(record, SequenceNumberedSoakRecord.decode(record.encode()));
    for (int i = 0; i < record.encode().length; i++) {
      byte[] value = record.encode();
      value[i] ^= 1;
      assertViolation("Corrupt", () -> SequenceNumberedSoakRecord.decode(value));
    }
  }

  @Test
  void warmUpAndSpikesAreNotReportedAsResourceLeak() {
    assertTrue(descriptors(sample -> sample == 80 ? 500 : Math.min(100, 4 * sample)).isFlat());
  }

  @Test
  void steadyFileDescriptorGrowthIsReportedAsLeak() {
    assertFalse(descriptors(sample -> 100 + sample).isFlat());
  }

  private void receive(int partition, long number, long predecessor) {
    checker.accept(partition, new SequenceNumberedSoakRecord("p", number, predecessor, false));
  }

  private static ResourceUsageTrend descriptors(IntToDoubleFunction valueOfSample) {
    ResourceUsageTrend trend = new ResourceUsageTrend(LeakCheckedResource.DESCRIPTORS);
    for (int sample = 0; sample < 90; sample++) {
      trend.add(valueOfSample.applyAsDouble(sample));
    }
    return trend;
  }

  private static void assertViolation(String expectedText, Executable check) {
    String message = String.valueOf(assertThrows(AssertionError.class, check).getMessage());
    assertTrue(message.contains(expectedText), message);
  }
}
