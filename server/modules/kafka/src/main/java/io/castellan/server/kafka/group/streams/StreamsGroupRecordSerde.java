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
final class StreamsGroupRecordSerde {
  static final short GROUP = 17;
  static final short MEMBER = 19;
  static final short TARGET_EPOCH = 20;
  static final short TARGET = 21;
  static final short CURRENT_ASSIGNMENT = 22;
  static final short TOPOLOGY = 23;

  private static final int VALUE_VERSION = 0;

  private StreamsGroupRecordSerde() {}

  /** Builds a log record whose key is just the group id. */
  static CoordinatorRecord ofGroup(short keyVersion, String groupId, @Nullable Record value) {
    return GroupRecordSerde.record(
        keyVersion, new StreamsGroupRecord.GroupKey(groupId), VALUE_VERSION, value);
  }

  /** Builds a log record whose key is the group id and a member id. */
  static CoordinatorRecord ofMember(
      short keyVersion, String groupId, String memberId, @Nullable Record value) {
    return GroupRecordSerde.record(
        keyVersion, new StreamsGroupRecord.MemberKey(groupId, memberId), VALUE_VERSION, value);
  }

  // ---- target assignment ----

  static TargetMember target(SortedMap<TaskId, StreamsTaskRole> tasks) {
    return new TargetMember(
        taskIds(tasks, StreamsTaskRole.ACTIVE),
        taskIds(tasks, StreamsTaskRole.STANDBY),
        taskIds(tasks, StreamsTaskRole.WARMUP));
  }

  static SortedMap<TaskId, StreamsTaskRole> tasks(TargetMember target) {
    SortedMap<TaskId, StreamsTaskRole> tasks = new TreeMap<>();
    read(target.warmupTasks(), StreamsTaskRole.WARMUP, tasks);
    read(target.standbyTasks(), StreamsTaskRole.STANDBY, tasks);
    read(target.activeTasks(), StreamsTaskRole.ACTIVE, tasks);
    return tasks;
  }

  private static List<TaskIds> taskIds(
      SortedMap<TaskId, StreamsTaskRole> tasks, StreamsTaskRole role) {
    List<TaskIds> ids = new ArrayList<>();
    partitions(tasks, role)
        .forEach((subtopology, partitions) -> ids.add(new TaskIds(subtopology, partitions)));
    return ids;
  }

  private static void read(
      List<TaskIds> ids, StreamsTaskRole role, Map<TaskId, StreamsTaskRole> tasks) {
    for (TaskIds subtopologyTasks : ids) {
      subtopologyTasks
          .partitions()
          .forEach(
              partition ->
                  tasks.put(new TaskId(subtopologyTasks.subtopologyId(), partition), role));
    }
  }

  /** Returns the partitions of the tasks with the given role, by subtopology. */
  static SortedMap<String, List<Integer>> partitions(
      Map<TaskId, StreamsTaskRole> tasks, StreamsTaskRole role) {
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
        assignedTaskIds(assignment.assigned(), StreamsTaskRole.ACTIVE),
        assignedTaskIds(assignment.assigned(), StreamsTaskRole.STANDBY),
        assignedTaskIds(assignment.assigned(), StreamsTaskRole.WARMUP),
        assignedTaskIds(assignment.pendingRevocation(), StreamsTaskRole.ACTIVE),
        assignedTaskIds(assignment.pendingRevocation(), StreamsTaskRole.STANDBY),
        assignedTaskIds(assignment.pendingRevocation(), StreamsTaskRole.WARMUP));
  }

  static StreamsMemberAssignment currentAssignment(CurrentMember member) {
    SortedMap<TaskId, StreamsTaskRoleAndEpoch> assigned = new TreeMap<>();
    readAssigned(member.warmupTasks(), StreamsTaskRole.WARMUP, member, assigned);
    readAssigned(member.standbyTasks(), StreamsTaskRole.STANDBY, member, assigned);
    readAssigned(member.activeTasks(), StreamsTaskRole.ACTIVE, member, assigned);
    SortedMap<TaskId, StreamsTaskRoleAndEpoch> pendingRevocation = new TreeMap<>();
    readAssigned(
        member.warmupTasksPendingRevocation(), StreamsTaskRole.WARMUP, member, pendingRevocation);
    readAssigned(
        member.standbyTasksPendingRevocation(), StreamsTaskRole.STANDBY, member, pendingRevocation);
    readAssigned(
        member.activeTasksPendingRevocation(), StreamsTaskRole.ACTIVE, member, pendingRevocation);
    return new StreamsMemberAssignment(
        member.memberEpoch(),
        member.previousMemberEpoch(),
        StreamsMemberReconciliationState.of(member.state()),
        assigned,
        pendingRevocation);
  }

  private static List<HeldTaskIds> assignedTaskIds(
      SortedMap<TaskId, StreamsTaskRoleAndEpoch> tasks, StreamsTaskRole role) {
    SortedMap<String, List<Integer>> partitions = new TreeMap<>();
    SortedMap<String, List<Integer>> epochs = new TreeMap<>();
    tasks.forEach(
        (task, assignedRole) -> {
          if (assignedRole.role() == role) {
            partitions
                .computeIfAbsent(task.subtopology(), id -> new ArrayList<>())
                .add(task.partition());
            List<Integer> assignmentEpochs =
                epochs.computeIfAbsent(task.subtopology(), id -> new ArrayList<>());
            if (role == StreamsTaskRole.ACTIVE) {
              assignmentEpochs.add(assignedRole.epoch());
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
      StreamsTaskRole role,
      CurrentMember member,
      Map<TaskId, StreamsTaskRoleAndEpoch> assigned) {
    for (HeldTaskIds subtopologyTasks : ids) {
      List<Integer> epochs = subtopologyTasks.assignmentEpochs();
      for (int i = 0; i < subtopologyTasks.partitions().size(); i++) {
        // Apache Kafka before 4.3 stored no assignment epochs, so default to the member epoch.
        int assignmentEpoch =
            epochs != null && i < epochs.size() ? epochs.get(i) : member.memberEpoch();
        assigned.put(
            new TaskId(subtopologyTasks.subtopologyId(), subtopologyTasks.partitions().get(i)),
            role == StreamsTaskRole.ACTIVE
                ? new StreamsTaskRoleAndEpoch(role, assignmentEpoch)
                : StreamsTaskRoleAndEpoch.nonActive(role));
      }
    }
  }
}
