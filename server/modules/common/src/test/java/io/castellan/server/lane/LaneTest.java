package io.castellan.server.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LaneTest {
  private final ManualClock clock = new ManualClock();
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  private Lane lane(int capacity) {
    return new Lane("test", capacity, clock, (lane, cause) -> failure.complete(cause));
  }

  @Test
  void runsQueuedTasksInOrderBeforeCallingQueueEmptyCallback() {
    Lane lane = lane(8);
    List<String> ran = new ArrayList<>();
    lane.onDrained(() -> ran.add("force"));
    lane.execute(() -> ran.add("a"));
    lane.execute(() -> ran.add("b"));

    assertEquals(2, lane.runOnce());

    assertEquals(List.of("a", "b", "force"), ran);
    assertEquals(0, lane.runOnce(), "an idle lane runs no hooks");
    assertEquals(3, ran.size());
  }

  @Test
  void observerGetsEachTasksWaitAndRunTime() {
    Lane lane = lane(8);
    List<String> times = new ArrayList<>();
    lane.observe((queued, run) -> times.add(queued / 1_000_000 + "+" + run / 1_000_000));
    lane.execute(() -> clock.advanceMs(5));
    lane.executeOnLaneThread(() -> clock.advanceMs(7));
    clock.advanceMs(2);

    lane.runOnce();

    assertEquals(List.of("2+5", "7+7"), times);
  }

  @Test
  void fullQueueRejectsTryExecuteButAcceptsExecute() {
    Lane lane = lane(1);
    assertTrue(lane.tryExecute(() -> {}));

    assertFalse(lane.tryExecute(() -> {}));
    lane.execute(() -> {});

    assertEquals(2, lane.depth());
  }

  @Test
  void runsDueTimersInDeadlineOrder() {
    Lane lane = lane(8);
    List<String> ran = new ArrayList<>();
    lane.schedule(20, () -> ran.add("late"));
    lane.schedule(10, () -> ran.add("early"));
    ScheduledTaskHandle cancelled = lane.schedule(5, () -> ran.add("cancelled"));
    cancelled.cancel();

    lane.runOnce();
    assertEquals(List.of(), ran);
    clock.advanceMs(15);
    lane.runOnce();
    assertEquals(List.of("early"), ran);
    clock.advanceMs(15);
    lane.runOnce();
    assertEquals(List.of("early", "late"), ran);
  }

  @Test
  void ticksThatWereScheduledApartRunTogether() {
    Lane lane = lane(8);
    List<Long> ran = new ArrayList<>();
    clock.advanceMs(1000 - Math.floorMod(clock.nanoTime() / 1_000_000, 1000));
    long startMs = clock.monotonicMs();
    for (int periodMs : new int[] {1000, 500, 200, 300}) {
      clock.advanceMs(periodMs == 300 ? 0 : 290);
      lane.scheduleTick(periodMs, () -> ran.add(clock.monotonicMs() - startMs));
    }

    for (int i = 0; i < 1000; i++) {
      clock.advanceMs(1);
      lane.runOnce();
    }

    assertEquals(List.of(1000L, 1000L, 1000L, 1170L), ran);
  }

  @Test
  void losesNoTasksFromConcurrentProducers() throws Exception {
    Lane lane = new Lane("test", 1_000_000, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    int perThread = 20_000;
    CountDownLatch ran = new CountDownLatch(4 * perThread);
    List<Thread> producers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      Thread producer =
          new Thread(() -> {
            for (int n = 0; n < perThread; n++) {
              lane.execute(ran::countDown);
            }
          });
      producer.start();
      producers.add(producer);
    }
    assertTrue(ran.await(30, TimeUnit.SECONDS), "left: " + ran.getCount());
    for (Thread producer : producers) {
      producer.join();
    }
    lane.close();
    assertFalse(failure.isDone());
  }

  @Test
  void enqueuedTasksRunAfterLaneIsWoken() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    for (int round = 0; round < 1000; round++) {
      CountDownLatch ran = new CountDownLatch(3);
      lane.enqueue(ran::countDown);
      lane.enqueue(ran::countDown);
      lane.enqueue(ran::countDown);
      lane.wake();
      assertTrue(ran.await(30, TimeUnit.SECONDS), "round " + round + " left: " + ran.getCount());
    }
    lane.close();
  }

  @Test
  void runsQueuedTasksBeforeClosing() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    CountDownLatch ran = new CountDownLatch(1);
    lane.start();
    lane.execute(ran::countDown);
    lane.close();
    assertEquals(0, ran.getCount());
    assertFalse(lane.tryExecute(() -> {}));
  }

  @Test
  void stopsAndReportsFailureWhenTaskThrows() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    lane.execute(() -> {
      throw new IllegalStateException("broken");
    });
    assertInstanceOf(IllegalStateException.class, failure.get(10, TimeUnit.SECONDS));
    assertFalse(lane.tryExecute(() -> {}));
  }

  @Test
  void assertOwnerThrowsOnOtherThread() {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    assertThrows(IllegalStateException.class, lane::assertOwner);
    lane.close();
  }

  @Test
  void executeInlineRunsTaskOnCallingThreadWhenLaneIsIdle() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    awaitIdle(lane);
    List<String> ran = new ArrayList<>();
    lane.executeInline(() -> {
      lane.assertOwner();
      ran.add(Thread.currentThread().getName());
      lane.executeInline(() -> ran.add("queued behind"));
      ran.add("first to its end");
    });
    assertEquals(
        List.of(Thread.currentThread().getName(), "first to its end", "queued behind"), ran);
    assertFalse(lane.isOwner());
    lane.close();
    assertFalse(failure.isDone());
  }

  @Test
  void executeInlineDoesNotOvertakeTaskQueuedForLaneThread() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    awaitIdle(lane);
    List<String> ran = new ArrayList<>();
    lane.executeInline(() -> {
      lane.executeOnLaneThread(() -> ran.add("waits on " + Thread.currentThread().getName()));
      lane.executeInline(() -> ran.add("follows on " + Thread.currentThread().getName()));
    });
    lane.close();
    assertEquals(List.of("waits on test", "follows on test"), ran);
  }

  @Test
  void inlineAndQueuedTasksNeverRunConcurrently() throws Exception {
    Lane lane = new Lane("test", 1_000_000, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    int perThread = 20_000;
    int threads = 4;
    // Deliberately unsynchronized: the counts are correct only if the lane runs tasks one at a
    // time.
    long[] counts = new long[threads + 1];
    int[] drains = {0};
    lane.execute(() -> lane.onDrained(() -> drains[0]++));
    CountDownLatch ran = new CountDownLatch(threads * perThread);
    List<Thread> producers = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      int producerIndex = i;
      Thread producer =
          new Thread(() -> {
            for (int n = 0; n < perThread; n++) {
              int expected = n;
              Runnable task =
                  () -> {
                    if (counts[producerIndex] != expected) {
                      throw new IllegalStateException(
                          counts[producerIndex] + " before " + expected);
                    }
                    counts[producerIndex]++;
                    counts[threads]++;
                    ran.countDown();
                  };
              if (n % 3 == 0) {
                lane.execute(task);
              } else {
                lane.executeInline(task);
              }
            }
          });
      producer.start();
      producers.add(producer);
    }
    assertTrue(ran.await(30, TimeUnit.SECONDS), "left: " + ran.getCount());
    for (Thread producer : producers) {
      producer.join();
    }
    lane.close();
    assertFalse(failure.isDone());
    assertEquals((long) threads * perThread, counts[threads]);
    assertTrue(drains[0] > 0);
  }

  @Test
  void handedOverTaskRunsOnLaneThreadBeforeLaterTasks() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    awaitIdle(lane);
    List<String> ran = new ArrayList<>();
    lane.enqueue(
        () -> lane.handOver(() -> ran.add("first on " + Thread.currentThread().getName())));
    lane.executeInline(() -> ran.add("second on " + Thread.currentThread().getName()));
    lane.close();
    assertEquals(List.of("first on test", "second on test"), ran);
  }

  @Test
  void inlineCallerLeavesTasksOfBlockingLaneToItsThread() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.markBlocking();
    lane.start();
    awaitIdle(lane);
    CompletableFuture<String> thread = new CompletableFuture<>();
    lane.executeInline(() -> lane.execute(() -> thread.complete(Thread.currentThread().getName())));
    assertEquals("test", thread.get(60, TimeUnit.SECONDS));
    lane.close();
  }

  @Test
  void executeInlineAlsoRunsFollowUpTasksOnCallingThread() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    List<String> ran = new ArrayList<>();
    lane.onDrained(() -> {
      if (!ran.isEmpty() && ran.size() < 3) {
        lane.execute(() -> ran.add(Thread.currentThread().getName()));
      }
    });
    lane.start();
    awaitIdle(lane);
    lane.executeInline(() -> ran.add(Thread.currentThread().getName()));
    assertEquals(Collections.nCopies(3, Thread.currentThread().getName()), ran);
    lane.close();
    assertFalse(failure.isDone());
  }

  @Test
  void taskSubmittedDuringLingerDelayJoinsCurrentBatch() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (failedLane, cause) -> {});
    AtomicInteger drained = new AtomicInteger();
    lane.onDrained(drained::incrementAndGet);
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch handedOver = new CountDownLatch(1);
    CountDownLatch second = new CountDownLatch(1);
    lane.start();
    lane.execute(() -> {
      begun.countDown();
      while (lane.depth() == 0 || handedOver.getCount() > 0) {
        lane.linger(100_000);
      }
    });
    assertTrue(begun.await(60, TimeUnit.SECONDS));
    assertEquals(0, drained.get());
    lane.execute(second::countDown);
    handedOver.countDown();
    assertTrue(second.await(60, TimeUnit.SECONDS));
    lane.close();
    assertEquals(1, drained.get());
  }

  @Test
  void timerFiresOnLaneThreadEvenIfScheduledFromCallingThread() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    CompletableFuture<String> far = new CompletableFuture<>();
    CompletableFuture<String> near = new CompletableFuture<>();
    lane.execute(() -> lane.schedule(3_600_000, () -> far.complete("too early")));
    awaitIdle(lane);
    lane.executeInline(
        () -> lane.schedule(1, () -> near.complete(Thread.currentThread().getName())));
    assertEquals("test", near.get(10, TimeUnit.SECONDS));
    assertFalse(far.isDone());
    lane.close();
  }

  @Test
  void exceptionInTaskRunOnCallingThreadStopsLaneButDoesNotReachCaller() throws Exception {
    Lane lane = new Lane("test", 8, Clock.SYSTEM, (l, cause) -> failure.complete(cause));
    lane.start();
    awaitIdle(lane);
    lane.executeInline(() -> {
      throw new IllegalStateException("broken");
    });
    assertInstanceOf(IllegalStateException.class, failure.get(10, TimeUnit.SECONDS));
    assertFalse(lane.tryExecute(() -> {}));
    List<String> ran = new ArrayList<>();
    lane.executeInline(() -> ran.add("after the failure"));
    lane.close();
    assertEquals(List.of(), ran);
  }

  /** Waits until the lane's thread is parked, so that the next task can run inline. */
  private static void awaitIdle(Lane lane) throws Exception {
    CountDownLatch ran = new CountDownLatch(1);
    lane.execute(ran::countDown);
    assertTrue(ran.await(10, TimeUnit.SECONDS));
    Await.strictly("an idle lane", lane::isIdle);
  }

  @Test
  void laneIsBusyOnlyWhileItRunsATask() {
    Lane lane = new Lane("on-demand", 10, Clock.SYSTEM, (failed, error) -> {});
    lane.startOnDemand();
    assertFalse(lane.isBusy());
    assertTrue(CompletableFuture.supplyAsync(lane::isBusy, lane).join());
    lane.close();
    assertFalse(lane.isBusy());
    assertEquals(1, lane.progress());
  }

  @Test
  void anEndlessDelayDoesNotHoldUpAnOverdueTimer() {
    Lane lane = lane(8);
    List<String> ran = new ArrayList<>();
    lane.schedule(1, () -> ran.add("overdue"));
    clock.advanceMs(5);
    lane.schedule(Long.MAX_VALUE, () -> ran.add("never"));
    lane.runOnce();
    assertEquals(List.of("overdue"), ran);
  }
}
