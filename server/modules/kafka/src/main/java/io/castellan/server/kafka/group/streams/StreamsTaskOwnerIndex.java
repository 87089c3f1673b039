package io.castellan.server.kafka.group.streams;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An index from each task to the members that hold it, including pending revocations. Updated on
 * every assignment change, so the cost of a heartbeat depends on the member's tasks and not on the
 * group size.
 */
final class StreamsTaskOwnerIndex {
  /** A member that holds a task, and whether it holds it as an active, standby or warm-up task. */
  record Owner(String memberId, StreamsTaskRole role) {}

  private final Function<String, @Nullable String> processes;
  private final Map<TaskId, List<Owner>> owners = new HashMap<>();

  /**
   * Creates an empty index of task owners.
   *
   * @param processes a function that maps a member id to the member's process id
   */
  StreamsTaskOwnerIndex(Function<String, @Nullable String> processes) {
    this.processes = processes;
  }

  List<Owner> of(TaskId task) {
    return owners.getOrDefault(task, List.of());
  }

  boolean isOnProcess(Owner owner, String processId) {
    return processId.equals(processes.apply(owner.memberId));
  }

  void onChange(
      String memberId,
      @Nullable StreamsMemberAssignment before,
      @Nullable StreamsMemberAssignment after) {
    if (before != null) {
      before.assigned().keySet().forEach(task -> remove(memberId, task));
      before.pendingRevocation().keySet().forEach(task -> remove(memberId, task));
    }
    if (after != null) {
      after.assigned().forEach((task, assigned) -> add(memberId, task, assigned));
      after.pendingRevocation().forEach((task, assigned) -> add(memberId, task, assigned));
    }
  }

  private void add(String memberId, TaskId task, StreamsTaskRoleAndEpoch assigned) {
    owners
        .computeIfAbsent(task, id -> new ArrayList<>(1))
        .add(new Owner(memberId, assigned.role()));
  }

  private void remove(String memberId, TaskId task) {
    List<Owner> remaining = owners.get(task);
    if (remaining != null) {
      remaining.removeIf(owner -> owner.memberId.equals(memberId));
      if (remaining.isEmpty()) {
        owners.remove(task);
      }
    }
  }
}
