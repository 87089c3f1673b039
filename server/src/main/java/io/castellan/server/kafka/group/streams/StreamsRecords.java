package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.CurrentMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.HeldTaskIds;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TaskIds;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.shard.CoordinatorRecord;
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
final class StreamsRecords {
  static final short GROUP = 17;
  static final short MEMBER = 19;
  static final short TARGET_EPOCH = 20;
  static final short TARGET = 21;
  static final short PROGRESS = 22;
  static final short TOPOLOGY = 23;

  private static final int VALUE_VERSION = 0;

  private StreamsRecords() {}

  /** Builds a group-level record. */
  static CoordinatorRecord ofGroup(short kind, String groupId, @Nullable Record value) {
    return RecordForm.record(kind, new StreamsGroupRecord.GroupKey(groupId), VALUE_VERSION, value);
  }

  /** Builds a member-level record. */
  static CoordinatorRecord ofMember(
      short kind, String groupId, String memberId, @Nullable Record value) {
    return RecordForm.record(
        kind, new StreamsGroupRecord.MemberKey(groupId, memberId), VALUE_VERSION, value);
  }

  // ---- target assignment ----

  static TargetMember target(SortedMap<TaskId, Role> tasks) {
    return new TargetMember(
        taskIds(tasks, Role.ACTIVE), taskIds(tasks, Role.STANDBY), taskIds(tasks, Role.WARMUP));
  }

  static SortedMap<TaskId, Role> tasks(TargetMember target) {
    SortedMap<TaskId, Role> tasks = new TreeMap<>();
    read(target.warmupTasks(), Role.WARMUP, tasks);
    read(target.standbyTasks(), Role.STANDBY, tasks);
    read(target.activeTasks(), Role.ACTIVE, tasks);
    return tasks;
  }

  private static List<TaskIds> taskIds(SortedMap<TaskId, Role> tasks, Role role) {
    List<TaskIds> ids = new ArrayList<>();
    partitions(tasks, role)
        .forEach((subtopology, partitions) -> ids.add(new TaskIds(subtopology, partitions)));
    return ids;
  }

  private static void read(List<TaskIds> ids, Role role, Map<TaskId, Role> tasks) {
    for (TaskIds part : ids) {
      part.partitions()
          .forEach(partition -> tasks.put(new TaskId(part.subtopologyId(), partition), role));
    }
  }

  /** Returns the partitions of the tasks with the given role, by subtopology. */
  static SortedMap<String, List<Integer>> partitions(Map<TaskId, Role> tasks, Role role) {
    SortedMap<String, List<Integer>> partitions = new TreeMap<>();
    tasks.forEach(
        (task, has) -> {
          if (has == role) {
            partitions
                .computeIfAbsent(task.subtopology(), id -> new ArrayList<>())
                .add(task.partition());
          }
        });
    return partitions;
  }

  // ---- current assignment ----

  static CurrentMember progress(Progress progress) {
    return new CurrentMember(
        progress.epoch(),
        progress.previousEpoch(),
        progress.state().code(),
        heldIds(progress.held(), Role.ACTIVE),
        heldIds(progress.held(), Role.STANDBY),
        heldIds(progress.held(), Role.WARMUP),
        heldIds(progress.revoking(), Role.ACTIVE),
        heldIds(progress.revoking(), Role.STANDBY),
        heldIds(progress.revoking(), Role.WARMUP));
  }

  static Progress progress(CurrentMember member) {
    SortedMap<TaskId, Hold> held = new TreeMap<>();
    readHeld(member.warmupTasks(), Role.WARMUP, member, held);
    readHeld(member.standbyTasks(), Role.STANDBY, member, held);
    readHeld(member.activeTasks(), Role.ACTIVE, member, held);
    SortedMap<TaskId, Hold> revoking = new TreeMap<>();
    readHeld(member.warmupTasksPendingRevocation(), Role.WARMUP, member, revoking);
    readHeld(member.standbyTasksPendingRevocation(), Role.STANDBY, member, revoking);
    readHeld(member.activeTasksPendingRevocation(), Role.ACTIVE, member, revoking);
    return new Progress(
        member.memberEpoch(),
        member.previousMemberEpoch(),
        MemberState.of(member.state()),
        held,
        revoking);
  }

  private static List<HeldTaskIds> heldIds(SortedMap<TaskId, Hold> tasks, Role role) {
    SortedMap<String, List<Integer>> partitions = new TreeMap<>();
    SortedMap<String, List<Integer>> epochs = new TreeMap<>();
    tasks.forEach(
        (task, hold) -> {
          if (hold.role() == role) {
            partitions
                .computeIfAbsent(task.subtopology(), id -> new ArrayList<>())
                .add(task.partition());
            List<Integer> since =
                epochs.computeIfAbsent(task.subtopology(), id -> new ArrayList<>());
            if (role == Role.ACTIVE) {
              since.add(hold.epoch());
            }
          }
        });
    List<HeldTaskIds> ids = new ArrayList<>();
    partitions.forEach(
        (subtopology, numbers) ->
            ids.add(new HeldTaskIds(subtopology, numbers, epochs.get(subtopology))));
    return ids;
  }

  private static void readHeld(
      List<HeldTaskIds> ids, Role role, CurrentMember member, Map<TaskId, Hold> held) {
    for (HeldTaskIds part : ids) {
      List<Integer> epochs = part.assignmentEpochs();
      for (int i = 0; i < part.partitions().size(); i++) {
        // Releases before 4.3 stored no assignment epochs, so default to the member epoch.
        int since = epochs != null && i < epochs.size() ? epochs.get(i) : member.memberEpoch();
        held.put(
            new TaskId(part.subtopologyId(), part.partitions().get(i)),
            role == Role.ACTIVE ? new Hold(role, since) : Hold.copy(role));
      }
    }
  }
}
