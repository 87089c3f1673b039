package io.castellan.server.kafka.group.streams;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The current assignment and reconciliation state of a streams group member.
 *
 * @param epoch the member epoch
 * @param previousEpoch the previous member epoch, accepted if the last response was lost
 * @param held the assigned tasks
 * @param revoking the tasks pending revocation, which the member may still run
 */
public record Progress(
    int epoch,
    int previousEpoch,
    MemberState state,
    SortedMap<TaskId, Hold> held,
    SortedMap<TaskId, Hold> revoking) {

  /** The assignment of a new member. */
  static final Progress NONE = new Progress(0, -1, MemberState.STABLE, none(), none());

  /** Makes immutable copies of the maps. */
  public Progress {
    held = Collections.unmodifiableSortedMap(new TreeMap<>(held));
    revoking = Collections.unmodifiableSortedMap(new TreeMap<>(revoking));
  }

  private static SortedMap<TaskId, Hold> none() {
    return Collections.emptySortedMap();
  }

  /** Returns a copy with other epochs. */
  Progress at(int newEpoch, int newPreviousEpoch) {
    return new Progress(newEpoch, newPreviousEpoch, state, held, revoking);
  }
}
