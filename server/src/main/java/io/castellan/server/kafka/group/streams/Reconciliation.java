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
final class Reconciliation {
  private final String memberId;
  private final String processId;
  private final Map<TaskId, Role> target;
  private final int targetEpoch;
  private final TaskOwners owners;

  private final SortedMap<TaskId, Hold> kept = new TreeMap<>();
  private final SortedMap<TaskId, Hold> granted = new TreeMap<>();
  private final SortedMap<TaskId, Hold> revoked = new TreeMap<>();
  private boolean waits;

  /**
   * Creates a reconciler for one step.
   *
   * @param target the member's target assignment
   * @param targetEpoch the epoch of the target assignment
   * @param owners the current task owners of the whole group
   */
  Reconciliation(
      String memberId,
      String processId,
      Map<TaskId, Role> target,
      int targetEpoch,
      TaskOwners owners) {
    this.memberId = memberId;
    this.processId = processId;
    this.target = target;
    this.targetEpoch = targetEpoch;
    this.owners = owners;
  }

  /**
   * Computes the member's next assignment.
   *
   * @param now the current assignment
   * @param owned the tasks that the member reports owning; null if not reported, which acknowledges
   *     nothing
   * @return the next assignment, or the current instance if the member cannot advance
   */
  Progress next(Progress now, @Nullable Map<TaskId, Role> owned) throws Refusal {
    return switch (now.state()) {
      case STABLE -> now.epoch() == targetEpoch ? now : step(now, now.epoch(), owned);
      case UNREVOKED_TASKS ->
          hasAny(owned, now.revoking()) ? now : step(now, now.epoch() + 1, owned);
      case UNRELEASED_TASKS -> step(now, now.epoch(), owned);
      case UNKNOWN -> {
        if (owned == null || !owned.isEmpty()) {
          throw Refusal.fenced(
              "The streams group member is in a unknown state. The member must abandon all its"
                  + " tasks and rejoin.");
        }
        yield step(now, targetEpoch, owned);
      }
    };
  }

  private Progress step(Progress now, int epoch, @Nullable Map<TaskId, Role> owned) {
    Set<TaskId> tasks = new TreeSet<>(now.held().keySet());
    tasks.addAll(target.keySet());
    for (TaskId task : tasks) {
      decide(task, now.held().get(task), target.get(task));
    }
    if (hasAny(owned, revoked)) {
      // New tasks wait until the revocation completes; a standby to be promoted stays a standby.
      granted.forEach(
          (task, hold) -> {
            Hold before = now.held().get(task);
            if (before != null && !revoked.containsKey(task)) {
              kept.put(task, before);
            }
          });
      return new Progress(epoch, previous(now, epoch), MemberState.UNREVOKED_TASKS, kept, revoked);
    }
    kept.putAll(granted);
    MemberState state = waits ? MemberState.UNRELEASED_TASKS : MemberState.STABLE;
    return new Progress(targetEpoch, previous(now, targetEpoch), state, kept, new TreeMap<>());
  }

  private void decide(TaskId task, @Nullable Hold has, @Nullable Role wanted) {
    if (wanted == null) {
      if (has != null) {
        revoked.put(task, has);
      }
    } else if (has != null && has.role() == wanted) {
      kept.put(task, has);
    } else if (has != null && has.role() == Role.ACTIVE) {
      revoked.put(task, has);
      if (wanted == Role.STANDBY && isFree(task, wanted)) {
        kept.put(task, Hold.copy(wanted)); // its state is already on this member
      } else {
        waits = true;
      }
    } else if (!isFree(task, wanted)) {
      waits = true;
      if (has != null) {
        kept.put(task, has);
      }
    } else if (wanted == Role.ACTIVE) {
      granted.put(task, new Hold(wanted, targetEpoch));
    } else if (has != null) {
      kept.put(task, Hold.copy(wanted)); // standby and warm-up roles are interchangeable
    } else {
      granted.put(task, Hold.copy(wanted));
    }
  }

  private boolean isFree(TaskId task, Role wanted) {
    for (TaskOwners.Owner owner : owners.of(task)) {
      boolean another = !owner.memberId().equals(memberId);
      if (another
          && (owners.isOnProcess(owner, processId)
              || (wanted == Role.ACTIVE && owner.role() == Role.ACTIVE))) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the member may still own any of the tasks in the role that it must revoke. */
  private static boolean hasAny(@Nullable Map<TaskId, Role> owned, SortedMap<TaskId, Hold> tasks) {
    if (tasks.isEmpty()) {
      return false;
    }
    return owned == null
        || tasks.entrySet().stream()
            .anyMatch(task -> owned.get(task.getKey()) == task.getValue().role());
  }

  private static int previous(Progress now, int epoch) {
    return epoch == now.epoch() ? now.previousEpoch() : now.epoch();
  }
}
