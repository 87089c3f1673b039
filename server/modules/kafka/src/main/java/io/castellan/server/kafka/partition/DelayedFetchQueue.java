package io.castellan.server.kafka.partition;

import java.util.ArrayList;

/**
 * The delayed fetches that wait for new data on one partition. Owned by the partition's lane.
 *
 * <p>When one partition completes a multi-partition fetch, the fetch is not removed from the queues
 * of its other partitions, because that would cost one task per partition. Instead, a queue purges
 * completed fetches whenever it has doubled in size since the last purge, and periodically.
 */
final class DelayedFetchQueue {
  private static final int MIN_PURGE_THRESHOLD = 16;

  private record Entry(DelayedFetchTrigger fetch, DelayedFetchTrigger.Watch watch) {}

  private final ArrayList<Entry> entries = new ArrayList<>();
  private final CaughtUpFollowerRegistry parkedFollowers = new CaughtUpFollowerRegistry();
  private int purgeThreshold = MIN_PURGE_THRESHOLD;

  /** Returns the caught-up followers that are waiting for this partition to change. */
  CaughtUpFollowerRegistry parkedFollowers() {
    return parkedFollowers;
  }

  /**
   * Adds a delayed fetch to this partition's queue.
   *
   * @param watch the state of this partition before the fetch read it
   */
  void add(DelayedFetchTrigger fetch, DelayedFetchTrigger.Watch watch) {
    if (entries.size() >= purgeThreshold) {
      purgeCompleted();
    }
    entries.add(new Entry(fetch, watch));
  }

  /** Wakes the delayed fetches that now have enough data. */
  void onProgress() {
    if (entries.isEmpty()) {
      return;
    }
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (!entry.fetch.isDone()) {
        entry.fetch.onProgress(entry.watch);
      }
    }
    purgeCompleted();
  }

  /** Wakes all delayed fetches and waiting followers, after a leadership change or an error. */
  void wakeAll() {
    entries.forEach(entry -> entry.fetch.wake());
    entries.clear();
    purgeThreshold = MIN_PURGE_THRESHOLD;
    parkedFollowers.wakeAll();
  }

  /**
   * Returns the number of delayed fetches in the queue, including those that have completed but
   * have not been purged yet.
   */
  int size() {
    return entries.size();
  }

  /** Drops the completed fetches, and the triggers of fetch sessions that have closed. */
  void purgeCompleted() {
    entries.removeIf(entry -> entry.fetch.isDone());
    purgeThreshold = Math.max(MIN_PURGE_THRESHOLD, 2 * entries.size());
  }
}
