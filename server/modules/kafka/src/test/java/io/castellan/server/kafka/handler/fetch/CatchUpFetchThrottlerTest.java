package io.castellan.server.kafka.handler.fetch;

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

/**
 * Tests how much event loop time the fetches of old data from disk get, and in which order they are
 * served.
 */
class CatchUpFetchThrottlerTest {
  private static final long CHUNK_NANOS = 30_000;
  private static final long SECOND_NANOS = 1_000_000_000;

  private final ManualClock clock = new ManualClock();
  private final CatchUpFetchThrottler scheduler =
      new CatchUpFetchThrottler(this::schedule, clock, 25);
  private final List<String> sent = new ArrayList<>();
  private @Nullable Runnable scheduledTask;
  private long delayNanos;

  private void schedule(long nanos, Runnable task) {
    assertNull(scheduledTask, "only one task may be scheduled at a time");
    scheduledTask = task;
    delayNanos = nanos;
  }

  /** Runs the scheduled task {@code lateNanos} after it was due. */
  private void runScheduledTask(long lateNanos) {
    Runnable due = requireNonNull(scheduledTask);
    scheduledTask = null;
    clock.advanceNanos(delayNanos + lateNanos);
    due.run();
  }

  /** Simulates an endless fetch of old data that always has another chunk to send. */
  private void backfill(String name) {
    scheduler.execute(() -> {
      clock.advanceNanos(CHUNK_NANOS);
      sent.add(name);
      backfill(name);
    });
  }

  @Test
  void throttlesLaggingConsumersOnlyWhileCaughtUpConsumerIsActive() {
    assertFalse(scheduler.isThrottling());
    scheduler.onTailRead();
    assertTrue(scheduler.isThrottling());
    clock.advanceNanos(CatchUpFetchThrottler.TAIL_READER_TIMEOUT_NANOS);
    assertFalse(scheduler.isThrottling());
  }

  @Test
  void fetchesFromDiskAreNotThrottledWhenCpuLimitIs100Percent() {
    CatchUpFetchThrottler unlimited = new CatchUpFetchThrottler(this::schedule, clock, 100);
    unlimited.onTailRead();
    assertFalse(unlimited.isThrottling());
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 50_000, 1_000_000})
  void throttledFetchesGetConfiguredCpuShareEvenIfTimersFireLate(long lateNanos) {
    backfill("a");
    backfill("b");
    while (clock.nanoTime() < SECOND_NANOS) {
      runScheduledTask(lateNanos);
    }
    assertEquals(0.25, (double) sent.size() * CHUNK_NANOS / clock.nanoTime(), 0.005);
    assertEquals(List.of("a", "b", "a", "b"), sent.subList(0, 4));
  }

  @Test
  void throttledFetchDoesNotBurstAfterIdlePeriod() {
    clock.advanceNanos(SECOND_NANOS);
    backfill("a");
    runScheduledTask(0);
    assertEquals(1, sent.size());
  }

  @Test
  void throttledFetchDoesNotSendLargeBurstAfterEventLoopStalls() {
    scheduler.execute(() -> clock.advanceNanos(SECOND_NANOS));
    backfill("a");
    runScheduledTask(0);
    assertEquals(4 * CatchUpFetchThrottler.MAX_CREDIT_NANOS, delayNanos);
    runScheduledTask(SECOND_NANOS);
    assertTrue(
        sent.size() * CHUNK_NANOS < 2 * CatchUpFetchThrottler.MAX_CREDIT_NANOS, sent.toString());
  }

  @Test
  void failureToSendOneChunkDoesNotBlockOtherFetches() {
    scheduler.execute(() -> {
      throw new IllegalStateException("test");
    });
    backfill("a");
    assertThrows(IllegalStateException.class, () -> runScheduledTask(0));
    runScheduledTask(0);
    assertEquals(List.of("a"), sent);
  }
}
