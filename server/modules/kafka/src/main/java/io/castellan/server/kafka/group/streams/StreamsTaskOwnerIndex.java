package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.server.kafka.group.common.GroupTable;
import io.castellan.server.kafka.group.common.MemberAssignment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An index from each task to the members that hold it, including pending revocations. Updated on
 * every assignment change, so the cost of a heartbeat depends on the member's tasks and not on the
 * group size.
 */
final class StreamsTaskOwnerIndex {
  private record Owner(String memberId, boolean isActive) {}

  private final GroupTable<MemberMetadata> members;
  private final Map<TaskId, List<Owner>> owners = new HashMap<>();

  StreamsTaskOwnerIndex(GroupTable<MemberMetadata> members) {
    this.members = members;
  }

  /** Returns whether a member may get the task: none is active twice, or twice in one process. */
  boolean isFree(AssignedTask task, String memberId, String processId) {
    for (Owner owner : owners.getOrDefault(task.id(), List.of())) {
      MemberMetadata other = members.get(owner.memberId);
      boolean sameProcess = other != null && other.processId().equals(processId);
      if (!owner.memberId.equals(memberId)
          && (sameProcess || (task.isActive() && owner.isActive))) {
        return false;
      }
    }
    return true;
  }

  void onChange(
      String memberId,
      @Nullable MemberAssignment<AssignedTask> before,
      @Nullable MemberAssignment<AssignedTask> after) {
    if (before != null) {
      before.forEachHeld(task -> remove(memberId, task.id()));
    }
    if (after != null) {
      after.forEachHeld(task -> add(memberId, task));
    }
  }

  private void add(String memberId, AssignedTask task) {
    owners
        .computeIfAbsent(task.id(), id -> new ArrayList<>(1))
        .add(new Owner(memberId, task.isActive()));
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
