package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the followers that have caught up with one partition. The leader skips the partition in
 * their Fetch requests until the partition changes; such a follower is called "parked". There is at
 * most one entry per broker, and it holds the log snapshot that the follower last saw. Owned by the
 * partition's lane.
 */
final class CaughtUpFollowerRegistry {
  private record Entry(CaughtUpFollower follower, LogView seenView) {}

  /**
   * The caught-up followers. Initially an immutable empty list, so that a partition without
   * followers allocates nothing.
   */
  private List<Entry> entries = List.of();

  /**
   * Registers a caught-up follower to be woken when the partition changes, replacing any earlier
   * entry of the same broker.
   *
   * @param seenView the snapshot of the log that the follower has caught up with
   */
  void add(CaughtUpFollower follower, LogView seenView) {
    if (entries.isEmpty()) {
      entries = new ArrayList<>(2);
    }
    Entry added = new Entry(follower, seenView);
    for (int i = 0; i < entries.size(); i++) {
      CaughtUpFollower previous = entries.get(i).follower;
      if (previous.brokerId() == follower.brokerId()) {
        entries.set(i, added);
        if (!previous.equals(follower)) {
          // The same follower already had a waiting fetch from another fetch session. Wake that
          // fetch, because the follower may still be using that session.
          previous.wake(true);
        }
        return;
      }
    }
    entries.add(added);
  }

  /**
   * Wakes the waiting followers for which the log has changed since they last read it.
   *
   * @param isrManager receives the last caught-up time of each follower that stops waiting; may be
   *     null
   */
  void onLogChanged(LogView currentView, @Nullable IsrManager isrManager) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      Entry entry = entries.get(i);
      if (entry.seenView == currentView) {
        continue;
      }
      if (entry.seenView.logEndOffset() == currentView.logEndOffset()) {
        // The log end offset is unchanged, so the follower is still caught up and its delayed fetch
        // keeps waiting.
        entries.set(i, new Entry(entry.follower, currentView));
        entry.follower.wake(false);
        continue;
      }
      entries.remove(i);
      if (isrManager != null) {
        reportCaughtUp(isrManager, entry.follower);
      }
      entry.follower.wake(true);
    }
  }

  /**
   * Wakes all waiting followers after an ISR change. A follower that was removed from the ISR must
   * report its fetch offset to rejoin, even if the log is unchanged.
   *
   * @param isrManager receives each follower's last caught-up time; may be null
   */
  void onIsrChanged(@Nullable IsrManager isrManager) {
    if (isrManager != null) {
      entries.forEach(entry -> reportCaughtUp(isrManager, entry.follower));
    }
    wakeAll();
  }

  private static void reportCaughtUp(IsrManager isrManager, CaughtUpFollower follower) {
    isrManager.onParkedFollowerCaughtUp(follower.brokerId(), follower.lastFetchMs());
  }

  /**
   * Wakes the waiting fetches of all caught-up followers. Called after a leadership change or an
   * error.
   */
  void wakeAll() {
    List<Entry> previous = entries;
    entries = List.of();
    previous.forEach(entry -> entry.follower.wake(true));
  }
}
