package io.castellan.server.kafka.fetch;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the share of event loop time that backfills get, and their order. */
class BackfillTurnsTest {
  private static final long PART_NANOS = 30_000;
  private static final long SECOND_NANOS = 1_000_000_000;

  private final ManualClock clock = new ManualClock();
  private final BackfillTurns turns = new BackfillTurns(this::after, clock, 25);
  private final List<String> sent = new ArrayList<>();
  private @Nullable Runnable turn;
  private long delayNanos;

  private void after(long nanos, Runnable task) {
    assertNull(turn, "only one task may be scheduled at a time");
    turn = task;
    delayNanos = nanos;
  }

  /** Runs the scheduled task {@code lateNanos} after it was due. */
  private void comeToTurn(long lateNanos) {
    Runnable due = requireNonNull(turn);
    turn = null;
    clock.advanceNanos(delayNanos + lateNanos);
    due.run();
  }

  /** Starts a backfill that never runs out of chunks. */
  private void backfill(String name) {
    turns.execute(
        () -> {
          clock.advanceNanos(PART_NANOS);
          sent.add(name);
          backfill(name);
        });
  }

  @Test
  void throttlesOnlyWhileTailReaderIsActive() {
    assertFalse(turns.areTaken());
    turns.onKeptUp();
    assertTrue(turns.areTaken());
    clock.advanceNanos(BackfillTurns.REGARD_NANOS);
    assertFalse(turns.areTaken());
  }

  @Test
  void neverThrottlesWhenShareIs100Percent() {
    BackfillTurns unlimited = new BackfillTurns(this::after, clock, 100);
    unlimited.onKeptUp();
    assertFalse(unlimited.areTaken());
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 50_000, 1_000_000})
  void backfillsGetConfiguredShareEvenIfEventLoopRunsLate(long lateNanos) {
    backfill("a");
    backfill("b");
    while (clock.nanoTime() < SECOND_NANOS) {
      comeToTurn(lateNanos);
    }
    assertEquals(0.25, (double) sent.size() * PART_NANOS / clock.nanoTime(), 0.005);
    assertEquals(List.of("a", "b", "a", "b"), sent.subList(0, 4));
  }

  @Test
  void creditDoesNotAccumulateWhileIdle() {
    clock.advanceNanos(SECOND_NANOS);
    backfill("a");
    comeToTurn(0);
    assertEquals(1, sent.size());
  }

  @Test
  void eventLoopPauseCausesOnlyBoundedCreditOrDebt() {
    turns.execute(() -> clock.advanceNanos(SECOND_NANOS));
    backfill("a");
    comeToTurn(0);
    assertEquals(4 * BackfillTurns.MOST_CREDIT_NANOS, delayNanos);
    comeToTurn(SECOND_NANOS);
    assertTrue(sent.size() * PART_NANOS < 2 * BackfillTurns.MOST_CREDIT_NANOS, sent.toString());
  }

  @Test
  void failedChunkDoesNotBlockOtherBackfills() {
    turns.execute(
        () -> {
          throw new IllegalStateException("test");
        });
    backfill("a");
    assertThrows(IllegalStateException.class, () -> comeToTurn(0));
    comeToTurn(0);
    assertEquals(List.of("a"), sent);
  }
}
