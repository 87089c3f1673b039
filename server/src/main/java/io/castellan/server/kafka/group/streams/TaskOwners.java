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
final class TaskOwners {
  /** A member that holds a task in some role. */
  record Owner(String memberId, Role role) {}

  private final Function<String, @Nullable String> processes;
  private final Map<TaskId, List<Owner>> owners = new HashMap<>();

  /**
   * Creates an empty index.
   *
   * @param processes returns the process id of a member
   */
  TaskOwners(Function<String, @Nullable String> processes) {
    this.processes = processes;
  }

  List<Owner> of(TaskId task) {
    return owners.getOrDefault(task, List.of());
  }

  boolean isOnProcess(Owner owner, String processId) {
    return processId.equals(processes.apply(owner.memberId));
  }

  void onChange(String memberId, @Nullable Progress before, @Nullable Progress after) {
    if (before != null) {
      before.held().keySet().forEach(task -> remove(memberId, task));
      before.revoking().keySet().forEach(task -> remove(memberId, task));
    }
    if (after != null) {
      after.held().forEach((task, hold) -> add(memberId, task, hold));
      after.revoking().forEach((task, hold) -> add(memberId, task, hold));
    }
  }

  private void add(String memberId, TaskId task, Hold hold) {
    owners.computeIfAbsent(task, id -> new ArrayList<>(1)).add(new Owner(memberId, hold.role()));
  }

  private void remove(String memberId, TaskId task) {
    List<Owner> left = owners.get(task);
    if (left != null) {
      left.removeIf(owner -> owner.memberId.equals(memberId));
      if (left.isEmpty()) {
        owners.remove(task);
      }
    }
  }
}
