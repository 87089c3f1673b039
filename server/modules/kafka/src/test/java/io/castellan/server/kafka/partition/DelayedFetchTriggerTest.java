package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DelayedFetchTriggerTest {
  private final ManualClock clock = new ManualClock();
  private final Lane laneOne = new Lane("storage-1", 100, clock, (l, e) -> {});
  private final Lane laneTwo = new Lane("storage-2", 100, clock, (l, e) -> {});
  private final FakePartition first = new FakePartition(laneOne);
  private final FakePartition second = new FakePartition(laneTwo);
  private final AtomicInteger woken = new AtomicInteger();
  private boolean hadUnstableRecords;

  @Test
  void wakesFetchWhenTotalNewBytesOfItsPartitionsReachMinBytes() {
    start(100, -1);

    first.append(60);
    assertEquals(0, woken.get());
    second.append(39);
    assertEquals(0, woken.get());
    second.append(1);
    assertEquals(1, woken.get());
    first.append(1000);
    assertEquals(1, woken.get(), "a fetch is woken only once");
  }

  @Test
  void wakesFetchIfRecordsWereAppendedJustBeforeItWasRegistered() {
    DelayedFetchTrigger trigger = fetch(1, -1);
    first.append(10); // The delayed fetch has not been registered with the partition yet.
    trigger.start();
    assertEquals(0, woken.get());
    laneOne.runOnce();
    assertEquals(1, woken.get());
  }

  @Test
  void readCommittedFetchWaitsForLastStableOffset() {
    start(1, 0);
    first.append(500);
    assertEquals(0, woken.get());
    first.lastStableOffset = 7;
    first.delayedFetches.onProgress();
    assertEquals(1, woken.get());
  }

  @Test
  void transactionMarkerWakesDelayedReadCommittedFetch() {
    hadUnstableRecords = true;
    start(1000, 0);
    first.lastStableOffset = 500;
    first.append(78); // Append a transaction marker of 78 bytes.
    assertEquals(1, woken.get());
  }

  @Test
  void cancelledFetchIsNeverWoken() {
    DelayedFetchTrigger trigger = start(1, -1);
    trigger.cancel();
    first.append(10);
    trigger.wake();
    assertEquals(0, woken.get());
  }

  @Test
  void completedDelayedFetchesDoNotAccumulateOnIdlePartition() {
    for (int i = 0; i < 10_000; i++) {
      start(1, -1);
      first.append(1);
    }
    assertEquals(10_000, woken.get());
    assertTrue(
        second.delayedFetches.size() <= 64, () -> "queue size: " + second.delayedFetches.size());
  }

  @Test
  void triggersThatAreNoLongerWantedDoNotAccumulate() {
    var watch = new DelayedFetchTrigger.Watch(first, 0, false, -1, false);
    for (int i = 0; i < 1000; i++) {
      AtomicBoolean wanted = new AtomicBoolean(true);
      new DelayedFetchTrigger(1, List.of(watch), woken::incrementAndGet, wanted::get).start();
      laneOne.runOnce();
      wanted.set(false);
    }
    assertTrue(first.delayedFetches.size() <= 64);
  }

  @Test
  void leaderChangeWakesAllFetches() {
    start(1_000_000, -1);
    second.delayedFetches.wakeAll();
    assertEquals(1, woken.get());
  }

  private DelayedFetchTrigger start(long missingBytes, long initialLastStableOffset) {
    DelayedFetchTrigger trigger = fetch(missingBytes, initialLastStableOffset);
    trigger.start();
    laneOne.runOnce();
    laneTwo.runOnce();
    return trigger;
  }

  private DelayedFetchTrigger fetch(long missingBytes, long initialLastStableOffset) {
    return new DelayedFetchTrigger(
        missingBytes,
        List.of(
            new DelayedFetchTrigger.Watch(
                first, first.readable, false, initialLastStableOffset, hadUnstableRecords),
            new DelayedFetchTrigger.Watch(
                second, second.readable, false, initialLastStableOffset, hadUnstableRecords)),
        woken::incrementAndGet);
  }

  private static final class FakePartition implements FetchablePartition {
    private final Lane lane;
    private final DelayedFetchQueue delayedFetches = new DelayedFetchQueue();
    private long readable;
    private long lastStableOffset;

    FakePartition(Lane lane) {
      this.lane = lane;
    }

    void append(long bytes) {
      readable += bytes;
      delayedFetches.onProgress();
    }

    @Override
    public Lane lane() {
      return lane;
    }

    @Override
    public boolean canRunInline() {
      return false;
    }

    @Override
    public long readableBytes() {
      return readable;
    }

    @Override
    public long appendedBytes() {
      return readable;
    }

    @Override
    public long lastStableOffset() {
      return lastStableOffset;
    }

    @Override
    public void addDelayedFetch(DelayedFetchTrigger trigger, DelayedFetchTrigger.Watch watch) {
      delayedFetches.add(trigger, watch);
    }
  }
}
