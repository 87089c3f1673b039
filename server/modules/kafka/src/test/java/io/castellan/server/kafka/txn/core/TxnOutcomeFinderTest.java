package io.castellan.server.kafka.txn.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.kafka.common.TopicPartition;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
    "c, none, true, 0, fence"
  })
  void findsTheFirstTransactionAfterThePreviousMarker(
      String history, String marker, boolean lostTail, long skewMs, String expected) {
    long markerMs = marker.equals("none") ? Long.MIN_VALUE : Long.parseLong(marker);
    var finder =
        new TxnOutcomeFinder(
            new TxnOutcomeFinder.OpenTransaction(
                PARTITION, PRODUCER, (short) 0, markerMs, lostTail, 4500),
            skewMs);
    TransactionMetadata state = TransactionMetadata.empty("id", PRODUCER, (short) 0, 60_000, 0);
    finder.onRecord(state, 0);
    for (int i = 0; i < history.length(); i++) {
      char step = history.charAt(i);
      long nowMs = 1000L * (i + 1);
      if (step == 'I') {
        state = TransactionMetadata.empty("id", PRODUCER, (short) 1, 60_000, nowMs);
        finder.onRecord(state, nowMs);
        continue;
      }
      state =
          state.addPartitions(
              List.of(step == 'c' ? new TopicPartition("u", 0) : PARTITION), false, nowMs);
      finder.onRecord(state, nowMs);
      if (step != 'O') {
        state = state.prepareEnd(step != 'A', nowMs + 10);
        finder.onRecord(state, nowMs + 10);
      }
      if (step != 'O' && step != 'P') {
        state = state.complete(nowMs + 10);
        finder.onRecord(state, nowMs + 10);
      }
    }
    assertEquals(expected, describe(finder.outcome()));
  }

  private static String describe(TxnOutcomeFinder.@Nullable Outcome outcome) {
    if (outcome == null) {
      return "in progress";
    }
    return outcome.committed() ? "commit" : outcome.epoch() > 0 ? "fence" : "abort";
  }
}
