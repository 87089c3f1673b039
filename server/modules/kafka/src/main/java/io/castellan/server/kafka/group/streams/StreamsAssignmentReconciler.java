package io.castellan.server.kafka.group.streams;

import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.MemberAssignment;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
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
  private final StreamsTaskOwnerIndex owners;
  private final int targetEpoch;
  private final MemberAssignment<AssignedTask> current;
  private final Map<AssignedTask, Integer> kept = new HashMap<>();
  private final Map<AssignedTask, Integer> granted = new HashMap<>();
  private final Map<AssignedTask, Integer> revoked = new HashMap<>();

  /** The standby and warm-up tasks that {@link #granted} has as active tasks. */
  private final Map<AssignedTask, Integer> promoted = new HashMap<>();

  private boolean hasUnreleasedTasks;

  /** Creates a single-use reconciler. */
  StreamsAssignmentReconciler(StreamsGroup group, String memberId, String processId) {
    this.memberId = memberId;
    this.processId = processId;
    this.owners = group.owners;
    this.targetEpoch = group.assignmentEpoch();
    this.current = group.current(memberId);
  }

  /**
   * Computes the member's next assignment.
   *
   * @param owned the tasks that the member reports owning; null if not reported
   */
  MemberAssignment<AssignedTask> reconcile(
      Set<AssignedTask> target, @Nullable Set<AssignedTask> owned) throws GroupException {
    if (current.mustRejoin(owned)) {
      throw GroupException.fenced(
          "The streams group member is in a unknown state. The member must abandon all its"
              + " tasks and rejoin.");
    }
    return switch (current.state()) {
      case STABLE ->
          current.epoch() == targetEpoch ? current : next(target, owned, current.epoch());
      case UNREVOKED ->
          MemberAssignment.ownsAny(owned, current.pendingRevocation())
              ? current
              : next(target, owned, current.epoch() + 1);
      case UNRELEASED, UNKNOWN -> next(target, owned, current.epoch());
    };
  }

  private MemberAssignment<AssignedTask> next(
      Set<AssignedTask> target, @Nullable Set<AssignedTask> owned, int epochWhileRevoking) {
    Map<TaskId, AssignedTask> unmatched = new HashMap<>();
    current.assigned().keySet().forEach(task -> unmatched.put(task.id(), task));
    target.forEach(task -> reconcileTask(unmatched.remove(task.id()), task));
    unmatched.values().forEach(task -> copy(task, revoked));
    if (MemberAssignment.ownsAny(owned, revoked)) {
      // The member gets no new tasks until it has revoked the old ones. Until then, a standby task
      // that is due to become active stays a standby.
      kept.putAll(promoted);
      return current.revoking(epochWhileRevoking, kept, revoked);
    }
    kept.putAll(granted);
    return current.advancing(targetEpoch, kept, hasUnreleasedTasks);
  }

  /** Decides on a task of the target assignment, which the member may hold in any role. */
  private void reconcileTask(@Nullable AssignedTask held, AssignedTask wanted) {
    if (wanted.equals(held)) {
      copy(held, kept);
      return;
    }
    boolean isFree = owners.isFree(wanted, memberId, processId);
    if (held != null && held.isActive()) {
      copy(held, revoked);
      if (isFree && wanted.role() == StreamsTaskRole.STANDBY) {
        // The task becomes a standby at once, because its state is already on this member.
        kept.put(wanted, 0);
      } else {
        hasUnreleasedTasks = true;
      }
    } else if (!isFree) {
      hasUnreleasedTasks = true;
      copy(held, kept);
    } else if (wanted.isActive()) {
      granted.put(wanted, targetEpoch);
      copy(held, promoted);
    } else {
      // A task can switch between standby and warm-up without being revoked first.
      (held == null ? granted : kept).put(wanted, 0);
    }
  }

  /** Copies a currently assigned task, if there is one, with its assignment epoch. */
  private void copy(@Nullable AssignedTask held, Map<AssignedTask, Integer> to) {
    if (held != null) {
      to.put(held, current.assigned().get(held));
    }
  }
}
