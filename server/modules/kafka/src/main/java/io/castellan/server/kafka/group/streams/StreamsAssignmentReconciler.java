package io.castellan.server.kafka.group.streams;

import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes a streams group member's next step towards its target assignment.
 *
 * <p>The member first revokes the tasks it must lose. Only after it acknowledges that does it get
 * new tasks, and only those that no other member still holds. An active task thus never has two
 * owners, and a process never holds a task twice.
 *
 * <p>A task that stays on the member in another role is not closed, because its state is already
 * there. A standby becomes active as soon as the previous owner has released the task, and an
 * active task becomes a standby while it is being revoked (KAFKA-9501).
 */
final class StreamsAssignmentReconciler {
  private final String memberId;
  private final String processId;
  private final Map<TaskId, StreamsTaskRole> target;
  private final int targetEpoch;
  private final StreamsTaskOwnerIndex owners;

  private final SortedMap<TaskId, StreamsTaskRoleAndEpoch> kept = new TreeMap<>();
  private final SortedMap<TaskId, StreamsTaskRoleAndEpoch> granted = new TreeMap<>();
  private final SortedMap<TaskId, StreamsTaskRoleAndEpoch> revoked = new TreeMap<>();
  private boolean hasUnreleasedTasks;

  /**
   * Creates a single-use reconciler that computes a member's next assignment.
   *
   * @param target the member's target assignment
   * @param targetEpoch the epoch of the target assignment
   * @param owners the current task owners of the whole group
   */
  StreamsAssignmentReconciler(
      String memberId,
      String processId,
      Map<TaskId, StreamsTaskRole> target,
      int targetEpoch,
      StreamsTaskOwnerIndex owners) {
    this.memberId = memberId;
    this.processId = processId;
    this.target = target;
    this.targetEpoch = targetEpoch;
    this.owners = owners;
  }

  /**
   * Computes the member's next assignment.
   *
   * @param current the current assignment
   * @param owned the tasks that the member reports owning; null if not reported, which acknowledges
   *     nothing
   * @return the next assignment, or the current instance if the member cannot advance
   */
  StreamsMemberAssignment reconcile(
      StreamsMemberAssignment current, @Nullable Map<TaskId, StreamsTaskRole> owned)
      throws StreamsGroupException {
    return switch (current.state()) {
      case STABLE ->
          current.epoch() == targetEpoch
              ? current
              : computeNextAssignment(current, current.epoch(), owned);
      case UNREVOKED_TASKS ->
          ownsAny(owned, current.pendingRevocation())
              ? current
              : computeNextAssignment(current, current.epoch() + 1, owned);
      case UNRELEASED_TASKS -> computeNextAssignment(current, current.epoch(), owned);
      case UNKNOWN -> {
        if (owned == null || !owned.isEmpty()) {
          throw StreamsGroupException.fenced(
              "The streams group member is in a unknown state. The member must abandon all its"
                  + " tasks and rejoin.");
        }
        yield computeNextAssignment(current, targetEpoch, owned);
      }
    };
  }

  private StreamsMemberAssignment computeNextAssignment(
      StreamsMemberAssignment current, int epoch, @Nullable Map<TaskId, StreamsTaskRole> owned) {
    Set<TaskId> tasks = new TreeSet<>(current.assigned().keySet());
    tasks.addAll(target.keySet());
    for (TaskId task : tasks) {
      reconcileTask(task, current.assigned().get(task), target.get(task));
    }
    if (ownsAny(owned, revoked)) {
      // The member gets no new tasks until it has revoked the old ones. Until then, a standby task
      // that is due to become active stays a standby.
      granted.forEach(
          (task, assignment) -> {
            StreamsTaskRoleAndEpoch before = current.assigned().get(task);
            if (before != null && !revoked.containsKey(task)) {
              kept.put(task, before);
            }
          });
      return new StreamsMemberAssignment(
          epoch,
          previousEpoch(current, epoch),
          StreamsMemberReconciliationState.UNREVOKED_TASKS,
          kept,
          revoked);
    }
    kept.putAll(granted);
    StreamsMemberReconciliationState state =
        hasUnreleasedTasks
            ? StreamsMemberReconciliationState.UNRELEASED_TASKS
            : StreamsMemberReconciliationState.STABLE;
    return new StreamsMemberAssignment(
        targetEpoch, previousEpoch(current, targetEpoch), state, kept, new TreeMap<>());
  }

  private void reconcileTask(
      TaskId task,
      @Nullable StreamsTaskRoleAndEpoch assigned,
      @Nullable StreamsTaskRole targetRole) {
    if (targetRole == null) {
      if (assigned != null) {
        revoked.put(task, assigned);
      }
    } else if (assigned != null && assigned.role() == targetRole) {
      kept.put(task, assigned);
    } else if (assigned != null && assigned.role() == StreamsTaskRole.ACTIVE) {
      revoked.put(task, assigned);
      if (targetRole == StreamsTaskRole.STANDBY && isFree(task, targetRole)) {
        kept.put(
            task,
            // the task becomes a standby at once, because its state is already on this member
            StreamsTaskRoleAndEpoch.nonActive(targetRole));
      } else {
        hasUnreleasedTasks = true;
      }
    } else if (!isFree(task, targetRole)) {
      hasUnreleasedTasks = true;
      if (assigned != null) {
        kept.put(task, assigned);
      }
    } else if (targetRole == StreamsTaskRole.ACTIVE) {
      granted.put(task, new StreamsTaskRoleAndEpoch(targetRole, targetEpoch));
    } else if (assigned != null) {
      kept.put(
          task,
          StreamsTaskRoleAndEpoch.nonActive(
              // A task can switch between standby and warm-up without being revoked first.
              targetRole));
    } else {
      granted.put(task, StreamsTaskRoleAndEpoch.nonActive(targetRole));
    }
  }

  private boolean isFree(TaskId task, StreamsTaskRole targetRole) {
    for (StreamsTaskOwnerIndex.Owner owner : owners.of(task)) {
      boolean isOtherMember = !owner.memberId().equals(memberId);
      if (isOtherMember
          && (owners.isOnProcess(owner, processId)
              || (targetRole == StreamsTaskRole.ACTIVE
                  && owner.role() == StreamsTaskRole.ACTIVE))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the member may still hold one of the tasks that it must revoke. This is true if
   * its heartbeat still lists such a task in the same role (active, standby or warm-up), or does
   * not list its owned tasks at all.
   */
  private static boolean ownsAny(
      @Nullable Map<TaskId, StreamsTaskRole> owned,
      SortedMap<TaskId, StreamsTaskRoleAndEpoch> tasks) {
    if (tasks.isEmpty()) {
      return false;
    }
    return owned == null
        || tasks.entrySet().stream()
            .anyMatch(task -> owned.get(task.getKey()) == task.getValue().role());
  }

  private static int previousEpoch(StreamsMemberAssignment current, int epoch) {
    return epoch == current.epoch() ? current.previousEpoch() : current.epoch();
  }
}
