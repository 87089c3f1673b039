package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.LogView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The caught-up followers that are parked on one partition, each with the log view that it last
 * saw. There is at most one entry per broker. Owned by the partition's lane.
 */
final class RestingFollowers {
  private record Resting(RestingFollower follower, LogView known) {}

  /** Starts as a shared empty list, so that partitions without followers allocate nothing. */
  private List<Resting> all = List.of();

  /**
   * Parks a follower, replacing any earlier entry of the same broker.
   *
   * @param seenView the log view that the follower has caught up with
   */
  void add(RestingFollower follower, LogView known) {
    if (all.isEmpty()) {
      all = new ArrayList<>(2);
    }
    Resting added = new Resting(follower, known);
    for (int i = 0; i < all.size(); i++) {
      RestingFollower before = all.get(i).follower;
      if (before.brokerId() == follower.brokerId()) {
        all.set(i, added);
        if (!before.equals(follower)) {
          // belongs to another fetch session, which may still be the broker's current one
          before.wake(true);
        }
        return;
      }
    }
    all.add(added);
  }

  /**
   * Wakes the followers that have not seen this log view.
   *
   * @param isrManager receives the last caught-up time of each follower that is unparked; may be
   *     null
   */
  void onView(LogView now, @Nullable InSyncReplicas others) {
    for (int i = all.size() - 1; i >= 0; i--) {
      Resting resting = all.get(i);
      if (resting.known == now) {
        continue;
      }
      if (resting.known.logEndOffset() == now.logEndOffset()) {
        // The follower still has all records, so it stays parked and its delayed fetch keeps
        // waiting.
        all.set(i, new Resting(resting.follower, now));
        resting.follower.wake(false);
        continue;
      }
      all.remove(i);
      if (others != null) {
        tell(others, resting.follower);
      }
      resting.follower.wake(true);
    }
  }

  /**
   * Wakes all followers after an ISR change, because one outside the ISR must report its offset
   * even if the log is unchanged.
   *
   * @param isrManager receives each follower's last caught-up time; may be null
   */
  void onIsr(@Nullable InSyncReplicas others) {
    if (others != null) {
      all.forEach(resting -> tell(others, resting.follower));
    }
    wakeAll();
  }

  private static void tell(InSyncReplicas others, RestingFollower follower) {
    others.onRested(follower.brokerId(), follower.fetchedMs());
  }

  /** Wakes all followers, after a leadership change or an error. */
  void wakeAll() {
    List<Resting> before = all;
    all = List.of();
    before.forEach(resting -> resting.follower.wake(true));
  }
}
