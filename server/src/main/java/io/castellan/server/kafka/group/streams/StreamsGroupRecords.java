package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.CurrentMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.HeldTaskIds;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TaskIds;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts streams group state to and from {@code __consumer_offsets} records, in the versions of
 * Apache Kafka 4.4.
 */
final class StreamsGroupRecords {
  static final short GROUP = 17;
  static final short MEMBER = 19;
  static final short TARGET_EPOCH = 20;
  static final short TARGET = 21;
  static final short CURRENT_ASSIGNMENT = 22;
  static final short TOPOLOGY = 23;

  private static final int VALUE_VERSION = 0;

  private StreamsGroupRecords() {}

  /** Builds a group-level record. */
  static CoordinatorRecord ofGroup(short kind, String groupId, @Nullable Record value) {
    return GroupRecordSerde.record(
        kind, new StreamsGroupRecord.GroupKey(groupId), VALUE_VERSION, value);
  }

  /** Builds a member-level record. */
  static CoordinatorRecord ofMember(
      short kind, String groupId, String memberId, @Nullable Record value) {
    return GroupRecordSerde.record(
        kind, new StreamsGroupRecord.MemberKey(groupId, memberId), VALUE_VERSION, value);
  }

  // ---- target assignment ----

  static TargetMember target(SortedMap<TaskId, TaskRole> tasks) {
    return new TargetMember(
        taskIds(tasks, TaskRole.ACTIVE),
        taskIds(tasks, TaskRole.STANDBY),
        taskIds(tasks, TaskRole.WARMUP));
  }

  static SortedMap<TaskId, TaskRole> tasks(TargetMember target) {
    SortedMap<TaskId, TaskRole> tasks = new TreeMap<>();
    read(target.warmupTasks(), TaskRole.WARMUP, tasks);
    read(target.standbyTasks(), TaskRole.STANDBY, tasks);
    read(target.activeTasks(), TaskRole.ACTIVE, tasks);
    return tasks;
  }

  private static List<TaskIds> taskIds(SortedMap<TaskId, TaskRole> tasks, TaskRole role) {
    List<TaskIds> ids = new ArrayList<>();
    partitions(tasks, role)
        .forEach((subtopology, partitions) -> ids.add(new TaskIds(subtopology, partitions)));
    return ids;
  }

  private static void read(List<TaskIds> ids, TaskRole role, Map<TaskId, TaskRole> tasks) {
    for (TaskIds subtopologyTasks : ids) {
      subtopologyTasks
          .partitions()
          .forEach(
              partition ->
                  tasks.put(new TaskId(subtopologyTasks.subtopologyId(), partition), role));
    }
  }

  /** Returns the partitions of the tasks with the given role, by subtopology. */
  static SortedMap<String, List<Integer>> partitions(Map<TaskId, TaskRole> tasks, TaskRole role) {
    SortedMap<String, List<Integer>> partitions = new TreeMap<>();
    tasks.forEach(
        (task, taskRole) -> {
          if (taskRole == role) {
            partitions
                .computeIfAbsent(task.subtopology(), id -> new ArrayList<>())
                .add(task.partition());
          }
        });
    return partitions;
  }

  // ---- current assignment ----

  static CurrentMember currentAssignment(StreamsMemberAssignment assignment) {
    return new CurrentMember(
        assignment.epoch(),
        assignment.previousEpoch(),
        assignment.state().code(),
        assignedTaskIds(assignment.assigned(), TaskRole.ACTIVE),
        assignedTaskIds(assignment.assigned(), TaskRole.STANDBY),
        assignedTaskIds(assignment.assigned(), TaskRole.WARMUP),
        assignedTaskIds(assignment.pendingRevocation(), TaskRole.ACTIVE),
        assignedTaskIds(assignment.pendingRevocation(), TaskRole.STANDBY),
        assignedTaskIds(assignment.pendingRevocation(), TaskRole.WARMUP));
  }

  static StreamsMemberAssignment currentAssignment(CurrentMember member) {
    SortedMap<TaskId, AssignedTaskRole> assigned = new TreeMap<>();
    readAssigned(member.warmupTasks(), TaskRole.WARMUP, member, assigned);
    readAssigned(member.standbyTasks(), TaskRole.STANDBY, member, assigned);
    readAssigned(member.activeTasks(), TaskRole.ACTIVE, member, assigned);
    SortedMap<TaskId, AssignedTaskRole> pendingRevocation = new TreeMap<>();
    readAssigned(member.warmupTasksPendingRevocation(), TaskRole.WARMUP, member, pendingRevocation);
    readAssigned(
        member.standbyTasksPendingRevocation(), TaskRole.STANDBY, member, pendingRevocation);
    readAssigned(member.activeTasksPendingRevocation(), TaskRole.ACTIVE, member, pendingRevocation);
    return new StreamsMemberAssignment(
        member.memberEpoch(),
        member.previousMemberEpoch(),
        StreamsMemberState.of(member.state()),
        assigned,
        pendingRevocation);
  }

  private static List<HeldTaskIds> assignedTaskIds(
      SortedMap<TaskId, AssignedTaskRole> tasks, TaskRole role) {
    SortedMap<String, List<Integer>> partitions = new TreeMap<>();
    SortedMap<String, List<Integer>> epochs = new TreeMap<>();
    tasks.forEach(
        (task, assignedRole) -> {
          if (assignedRole.role() == role) {
            partitions
                .computeIfAbsent(task.subtopology(), id -> new ArrayList<>())
                .add(task.partition());
            List<Integer> since =
                epochs.computeIfAbsent(task.subtopology(), id -> new ArrayList<>());
            if (role == TaskRole.ACTIVE) {
              since.add(assignedRole.epoch());
            }
          }
        });
    List<HeldTaskIds> ids = new ArrayList<>();
    partitions.forEach(
        (subtopology, numbers) ->
            ids.add(new HeldTaskIds(subtopology, numbers, epochs.get(subtopology))));
    return ids;
  }

  private static void readAssigned(
      List<HeldTaskIds> ids,
      TaskRole role,
      CurrentMember member,
      Map<TaskId, AssignedTaskRole> assigned) {
    for (HeldTaskIds subtopologyTasks : ids) {
      List<Integer> epochs = subtopologyTasks.assignmentEpochs();
      for (int i = 0; i < subtopologyTasks.partitions().size(); i++) {
        // Releases before 4.3 stored no assignment epochs, so default to the member epoch.
        int since = epochs != null && i < epochs.size() ? epochs.get(i) : member.memberEpoch();
        assigned.put(
            new TaskId(subtopologyTasks.subtopologyId(), subtopologyTasks.partitions().get(i)),
            role == TaskRole.ACTIVE
                ? new AssignedTaskRole(role, since)
                : AssignedTaskRole.nonActive(role));
      }
    }
  }
}
