package io.castellan.server.kafka.group.streams;

import io.castellan.server.kafka.group.common.MemberTimeouts;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The current assignment and reconciliation state of a streams group member.
 *
 * @param epoch the member epoch
 * @param previousEpoch the previous member epoch, accepted if the last response was lost
 * @param assigned the assigned tasks
 * @param pendingRevocation the tasks pending revocation, which the member may still run
 */
public record StreamsMemberAssignment(
    int epoch,
    int previousEpoch,
    StreamsMemberReconciliationState state,
    SortedMap<TaskId, StreamsTaskRoleAndEpoch> assigned,
    SortedMap<TaskId, StreamsTaskRoleAndEpoch> pendingRevocation)
    implements MemberTimeouts.Assignment {

  /** The assignment of a new member. */
  static final StreamsMemberAssignment NONE =
      new StreamsMemberAssignment(0, -1, StreamsMemberReconciliationState.STABLE, none(), none());

  /** Makes immutable copies of the assigned tasks and the tasks pending revocation. */
  public StreamsMemberAssignment {
    assigned = Collections.unmodifiableSortedMap(new TreeMap<>(assigned));
    pendingRevocation = Collections.unmodifiableSortedMap(new TreeMap<>(pendingRevocation));
  }

  private static SortedMap<TaskId, StreamsTaskRoleAndEpoch> none() {
    return Collections.emptySortedMap();
  }

  /** Returns a copy of this assignment with the given member epoch and previous member epoch. */
  StreamsMemberAssignment withEpochs(int newEpoch, int newPreviousEpoch) {
    return new StreamsMemberAssignment(
        newEpoch, newPreviousEpoch, state, assigned, pendingRevocation);
  }

  @Override
  public boolean awaitsRevocation() {
    return state == StreamsMemberReconciliationState.UNREVOKED_TASKS;
  }
}
