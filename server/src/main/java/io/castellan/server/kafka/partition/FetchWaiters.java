package io.castellan.server.kafka.partition;

import java.util.ArrayList;

/**
 * The delayed fetches that wait for new data on one partition. Owned by the partition's lane.
 *
 * <p>A multi-partition fetch that one partition wakes stays, completed, in the queues of the
 * others, because removing it would cost one task per partition. Instead, a queue purges completed
 * fetches whenever it has doubled in size since the last purge.
 */
final class FetchWaiters {
  private static final int SMALLEST_SWEEP = 16;

  private record Waiting(FetchWait fetch, FetchWait.Watch watch) {}

  private final ArrayList<Waiting> waits = new ArrayList<>();
  private final RestingFollowers resting = new RestingFollowers();
  private int sweepAt = SMALLEST_SWEEP;

  /** Returns the caught-up followers that are parked on this partition. */
  RestingFollowers resting() {
    return resting;
  }

  /** Adds a delayed fetch with its entry for this partition. */
  void add(FetchWait wait, FetchWait.Watch watch) {
    if (waits.size() >= sweepAt) {
      sweep();
    }
    waits.add(new Waiting(wait, watch));
  }

  /** Wakes the delayed fetches that now have enough data. */
  void onProgress() {
    if (waits.isEmpty()) {
      return;
    }
    for (int i = 0; i < waits.size(); i++) {
      Waiting waiting = waits.get(i);
      if (!waiting.fetch.isDone()) {
        waiting.fetch.onProgress(waiting.watch);
      }
    }
    sweep();
  }

  /** Wakes all delayed fetches and parked followers, after a leadership change or an error. */
  void wakeAll() {
    waits.forEach(waiting -> waiting.fetch.wake());
    waits.clear();
    sweepAt = SMALLEST_SWEEP;
    resting.wakeAll();
  }

  /** Returns the number of queued fetches, including completed ones. */
  int size() {
    return waits.size();
  }

  private void sweep() {
    waits.removeIf(waiting -> waiting.fetch.isDone());
    sweepAt = Math.max(SMALLEST_SWEEP, 2 * waits.size());
  }
}
