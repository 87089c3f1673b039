package io.castellan.server.kafka.txn.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.common.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TxnOutcomeFinderTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final long PRODUCER = 7;

  /**
   * Transaction n of a history begins at 1000n ms and ends 10 ms later. A and C are an abort and a
   * commit, c is a commit in another partition, P is a prepared commit, O is ongoing, and I is a
   * new epoch. The broker restarts at 4500 ms.
   */
  @ParameterizedTest
  @CsvSource({
    // history, previous marker, sign of loss, clock skew, result
    "A, none, true, 0, abort",
    "AC, none, true, 0, abort",
    "CA, none, true, 0, commit",
    "ACA, 1010, true, 0, commit",
    "CAC, 1010, true, 0, abort",
    "ACA, 1105, true, 100, commit",
    "ACA, 1060, true, 100, abort",
    "AcCA, 1010, true, 0, commit",
    "CAC, -1, true, 0, abort",
    "CCC, -1, true, 0, commit",
    "AIC, -1, true, 0, abort",
    "CAO, 1010, true, 0, abort",
    "CAO, 1010, false, 0, abort",
    "AO, 1010, true, 0, in progress",
    "AO, 1010, false, 0, in progress",
    "AO, 500, false, 100, in progress",
    "AO, -1, false, 0, in progress",
    "AP, 1010, true, 0, commit",
    "C, 1010, false, 0, fence",
    "CcccO, 1010, true, 0, fence",
    "c, none, true, 0, fence",
    // Nothing was lost, but the previous marker is deleted or its clock is seconds off.
    "AO, -1, true, 0, in progress",
    "AO, 1, true, 100, in progress",
    "CO, 1, true, 100, in progress",
    "CCO, 1010, true, 100, in progress",
    "CcccO, 1010, true, 100, in progress",
    "CO, 1, false, 0, in progress",
    // The marker may be the abort's own.
    "AO, 1011, true, 100, in progress",
    "CAO, 1010, true, 100, abort"
  })
  void findsTheFirstTransactionAfterThePreviousMarker(
      String history, String marker, boolean lostTail, long skewMs, String expected) {
    long markerMs = marker.equals("none") ? Long.MIN_VALUE : Long.parseLong(marker);
    TxnOutcomeFinder finder = finder(0, markerMs, lostTail, skewMs);
    history(history, false).forEach(record -> finder.onRecord(record, record.updatedMs()));
    assertEquals(expected, describe(finder.outcome(), 0));
  }

  /** Whatever compaction has left of the history, the marker of the last step is all it lacks. */
  @ParameterizedTest
  @ValueSource(strings = {"CO", "AO", "CcO", "CAcO", "ACO"})
  void transactionInProgressOutlivesCompaction(String history) {
    long markerMs = 1000L * (Math.max(history.lastIndexOf('A'), history.lastIndexOf('C')) + 1) + 10;
    for (boolean v2 : new boolean[] {false, true}) {
      List<TransactionMetadata> records = history(history, v2);
      int epoch = records.get(records.size() - 1).epoch();
      for (int from = 0; from < records.size(); from++) {
        for (int variant = 0; variant < 4; variant++) {
          TxnOutcomeFinder finder = finder(epoch, markerMs, variant % 2 == 1, variant / 2 * 100L);
          records.stream().skip(from).forEach(next -> finder.onRecord(next, next.updatedMs()));
          assertEquals(
              "in progress",
              describe(finder.outcome(), epoch),
              "v2=" + v2 + " from=" + from + " variant=" + variant);
        }
      }
    }
  }

  /** Only the last record is left, and the coordinator has lost any later one. */
  @ParameterizedTest
  @CsvSource({
    // history, transaction V2, epoch of the open transaction, previous marker, result
    "C, false, 0, 1010, fence",
    "C, true, 1, 1010, fence",
    "C, true, 1, -1, fence",
    "AC, true, 0, none, fence",
    "AC, true, 1, 1010, commit",
    "AC, false, 0, 1010, commit",
    "AIC, false, 0, none, fence"
  })
  void compactedCommitCountsOnlyIfItCanBeTheOpenTransaction(
      String history, boolean v2, int epoch, String marker, String expected) {
    long markerMs = marker.equals("none") ? Long.MIN_VALUE : Long.parseLong(marker);
    TxnOutcomeFinder finder = finder(epoch, markerMs, true, 0);
    List<TransactionMetadata> records = history(history, v2);
    TransactionMetadata last = records.get(records.size() - 1);
    finder.onRecord(last, last.updatedMs());
    assertEquals(expected, describe(finder.outcome(), epoch));
  }

  @Test
  void compactionDuringTheReadDoesNotHideTheTransactionInProgress() {
    List<TransactionMetadata> records = history("CCO", true);
    TxnOutcomeFinder finder = finder(2, 2010, false, 100);
    for (int index : new int[] {0, 1, records.size() - 1}) {
      finder.onRecord(records.get(index), records.get(index).updatedMs());
    }
    assertEquals("in progress", describe(finder.outcome(), 2));
  }

  private static TxnOutcomeFinder finder(int epoch, long markerMs, boolean lostTail, long skewMs) {
    return new TxnOutcomeFinder(
        new TxnOutcomeFinder.OpenTransaction(
            PARTITION, PRODUCER, (short) epoch, markerMs, lostTail, 4500),
        skewMs);
  }

  private static List<TransactionMetadata> history(String steps, boolean v2) {
    TransactionMetadata state = TransactionMetadata.empty("id", PRODUCER, (short) 0, 60_000, 0);
    List<TransactionMetadata> records = new ArrayList<>(List.of(state));
    for (int i = 0; i < steps.length(); i++) {
      char step = steps.charAt(i);
      long nowMs = 1000L * (i + 1);
      state =
          step == 'I'
              ? TransactionMetadata.empty("id", PRODUCER, (short) 1, 60_000, nowMs)
              : state.addPartitions(
                  List.of(step == 'c' ? new TopicPartition("u", 0) : PARTITION), v2, nowMs);
      records.add(state);
      if (step == 'I' || step == 'O') {
        continue;
      }
      state =
          v2
              ? state.prepareEndWithEpochBump(step != 'A', -1, nowMs + 10)
              : state.prepareEnd(step != 'A', nowMs + 10);
      records.add(state);
      if (step != 'P') {
        state = state.complete(nowMs + 12);
        records.add(state);
      }
    }
    return records;
  }

  private static String describe(TxnOutcomeFinder.@Nullable Outcome outcome, int epoch) {
    if (outcome == null) {
      return "in progress";
    }
    return outcome.committed() ? "commit" : outcome.epoch() > epoch ? "fence" : "abort";
  }
}
