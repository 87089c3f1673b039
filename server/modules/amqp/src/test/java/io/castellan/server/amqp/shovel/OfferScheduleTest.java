package io.castellan.server.amqp.shovel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.BasicMethod.Publish;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OfferScheduleTest {
  private OfferSchedule schedule = new OfferSchedule();
  private final List<Long> confirmed = new ArrayList<>();
  private LongPredicate nacks = id -> false;
  private LongPredicate closes = id -> false;
  private long nowMs = -5000;
  private int refusals;

  @Test
  void otherRoutesPassAtOnceAndARouteKeepsItsOrder() {
    nacks = id -> id == 1;
    add(1, "x", "full");
    run(1);
    add(2, "x", "full");
    add(3, "x", "healthy");
    run(1);
    assertEquals(List.of(3L), confirmed);
    assertNull(schedule.stuckReason());
    nacks = id -> false;
    run(1000);
    assertEquals(List.of(3L, 1L, 2L), confirmed);
  }

  @Test
  void onlyARouteThatMayHaveOtherQueuesIsOvertaken() {
    nacks = id -> id <= 2;
    add(1, "", "q");
    add(2, "x", "q");
    run(1);
    add(3, "", "q");
    add(4, "x", "q");
    run(2 * OfferSchedule.STUCK_MS);
    assertEquals(List.of(4L), confirmed);
    assertNotNull(schedule.stuckReason());
  }

  @Test
  void newMessagesDoNotTakeTheRoomThatAStuckOneWaitsFor() {
    for (long id = 1; id <= 100; id++) {
      boolean full = id < 65;
      nacks = any -> full;
      add(id, "x", "q");
      run(100);
    }
    assertEquals(LongStream.rangeClosed(1, 100).boxed().toList(), confirmed);
  }

  @Test
  void aMessageThatClosesTheChannelIsOvertakenOnTheDefaultExchange() {
    closes = id -> id == 1;
    add(1, "", "q");
    add(2, "", "q");
    run(2 * OfferSchedule.STUCK_MS);
    assertEquals(List.of(2L), confirmed);
  }

  @Test
  void manyKeysOfOneQueueAreRetriedSlowlyAndRecoverTogether() {
    nacks = id -> true;
    for (long id = 1; id <= 3000; id++) {
      add(id, "x", "key" + id);
      run(40);
    }
    run(300_000);
    refusals = 0;
    run(100_000);
    assertEquals(3000, refusals);

    nacks = id -> false;
    run(1000);
    assertEquals(3000, confirmed.size());
  }

  @Test
  void retriesDoNotGrowWithTheRefusedMessages() {
    nacks = id -> true;
    LongStream.rangeClosed(1, 1000).forEach(id -> add(id, "x", "key" + id % 20));
    run(60_000);
    refusals = 0;
    run(100_000);
    assertEquals(200, refusals);
  }

  /** Invariant: whatever other queues refuse, a message is confirmed once if its own takes it. */
  @Test
  void everyMessageArrivesWhenItsQueueTakesIt() {
    for (int seed = 0; seed < Seeds.count(100); seed++) {
      Random random = new Random(seed);
      schedule = new OfferSchedule();
      confirmed.clear();
      int[] queues = random.ints(61, 0, 6).toArray();
      int[] faults = new int[6];
      nacks = id -> faults[queues[(int) id]] == 1;
      closes = id -> faults[queues[(int) id]] == 2;
      for (int id = 1; id < queues.length; id++) {
        // Two queues are addressed by name, and the others share keys as on a headers exchange.
        int queue = queues[id];
        add(id, queue < 2 ? "" : "x", "key" + queue % 2);
        if (random.nextInt(4) == 0) {
          faults[random.nextInt(faults.length)] = random.nextInt(4);
          run(1 << random.nextInt(14));
        }
      }
      run(300_000);
      for (long id = 1; id < queues.length; id++) {
        assertTrue(
            confirmed.contains(id) || nacks.or(closes).test(id),
            "seed " + seed + ", message " + id);
      }
      Arrays.fill(faults, 0);
      run(10_000);
      assertEquals(
          LongStream.range(1, queues.length).boxed().toList(),
          confirmed.stream().sorted().toList(),
          "seed " + seed);
      List<Long> byName = confirmed.stream().filter(id -> queues[id.intValue()] == 0).toList();
      assertEquals(byName.stream().sorted().toList(), byName, "seed " + seed);
      assertFalse(schedule.hasRefused());
      assertNull(schedule.stuckReason());
    }
  }

  private void add(long id, String exchange, String key) {
    schedule.add(id, new Publish(exchange, key, false, false));
  }

  private void run(long forMs) {
    for (long endMs = nowMs + forMs; nowMs < endMs; ) {
      offer(schedule.nextRetry(nowMs));
      for (List<Long> ids = schedule.nextReady(); !ids.isEmpty(); ids = schedule.nextReady()) {
        offer(ids);
      }
      nowMs += Math.min(endMs - nowMs, schedule.retryInMs(nowMs));
    }
  }

  private void offer(List<Long> ids) {
    if (ids.size() > 1 && ids.stream().anyMatch(closes::test)) {
      ids.forEach(schedule::onUnanswered);
      return;
    }
    List<Long> refused = ids.stream().filter(nacks.or(closes)::test).toList();
    for (long id : ids) {
      if (!refused.contains(id)) {
        confirmed.add(id);
        schedule.onConfirmed(id, nowMs);
      }
    }
    refusals += refused.size();
    refused.forEach(id -> schedule.onRefused(id, closes.test(id) ? "closed" : null, nowMs));
  }
}
