package io.castellan.server.kafka.group.streams;

import static io.castellan.server.kafka.group.streams.StreamsTaskRole.ACTIVE;
import static io.castellan.server.kafka.group.streams.StreamsTaskRole.STANDBY;
import static io.castellan.server.kafka.group.streams.StreamsTaskRole.WARMUP;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.CurrentMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.GroupKey;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.HeldTaskIds;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberKey;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TaskIds;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.MemberState;
import io.castellan.server.kafka.group.common.RecordType;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Converts streams group state to and from {@code __consumer_offsets} records, in the versions of
 * Apache Kafka 4.4.
 */
final class StreamsGroupRecords {
  static final RecordType<Metadata> METADATA =
      RecordType.ofGroup(17, GroupKey::new, Metadata.class, row -> row, value -> value);

  static final RecordType<MemberMetadata> MEMBER =
      RecordType.named(19, MemberKey::new, MemberMetadata.class, row -> row, value -> value);

  static final RecordType<TargetAssignmentEpoch> TARGET_EPOCH =
      RecordType.ofGroup(
          20,
          GroupKey::new,
          TargetMetadata.class,
          row -> new TargetMetadata(row.epoch(), row.timeMs()),
          value -> new TargetAssignmentEpoch(value.assignmentEpoch(), value.assignmentTimestamp()));

  static final RecordType<Set<AssignedTask>> TARGET =
      RecordType.named(
          21,
          MemberKey::new,
          TargetMember.class,
          row ->
              new TargetMember(
                  AssignedTask.bySubtopology(row, ACTIVE, TaskIds::new),
                  AssignedTask.bySubtopology(row, STANDBY, TaskIds::new),
                  AssignedTask.bySubtopology(row, WARMUP, TaskIds::new)),
          value ->
              AssignedTask.parse(
                  value.activeTasks(),
                  value.standbyTasks(),
                  value.warmupTasks(),
                  TaskIds::subtopologyId,
                  TaskIds::partitions));

  static final RecordType<MemberAssignment<AssignedTask>> CURRENT =
      RecordType.named(
          22,
          MemberKey::new,
          CurrentMember.class,
          StreamsGroupRecords::writeCurrent,
          StreamsGroupRecords::readCurrent);

  static final RecordType<Topology> TOPOLOGY =
      RecordType.ofGroup(23, GroupKey::new, Topology.class, row -> row, value -> value);

  private StreamsGroupRecords() {}

  private static CurrentMember writeCurrent(MemberAssignment<AssignedTask> row) {
    return new CurrentMember(
        row.epoch(),
        row.previousEpoch(),
        row.state().code(),
        write(row.assigned(), ACTIVE),
        write(row.assigned(), STANDBY),
        write(row.assigned(), WARMUP),
        write(row.pendingRevocation(), ACTIVE),
        write(row.pendingRevocation(), STANDBY),
        write(row.pendingRevocation(), WARMUP));
  }

  private static List<HeldTaskIds> write(Map<AssignedTask, Integer> held, StreamsTaskRole role) {
    return AssignedTask.bySubtopology(
        held.keySet(),
        role,
        (id, partitions) -> {
          Stream<Integer> epochs =
              partitions.stream().map(number -> held.get(new AssignedTask(id, number, role)));
          return new HeldTaskIds(id, partitions, role == ACTIVE ? epochs.toList() : List.of());
        });
  }

  private static MemberAssignment<AssignedTask> readCurrent(CurrentMember value) {
    int epoch = value.memberEpoch();
    return new MemberAssignment<>(
        epoch,
        value.previousMemberEpoch(),
        MemberState.of(value.state()),
        read(value.activeTasks(), value.standbyTasks(), value.warmupTasks(), epoch),
        read(
            value.activeTasksPendingRevocation(),
            value.standbyTasksPendingRevocation(),
            value.warmupTasksPendingRevocation(),
            epoch));
  }

  private static Map<AssignedTask, Integer> read(
      List<HeldTaskIds> active,
      List<HeldTaskIds> standby,
      List<HeldTaskIds> warmup,
      int memberEpoch) {
    Set<AssignedTask> tasks =
        AssignedTask.parse(
            active, standby, warmup, HeldTaskIds::subtopologyId, HeldTaskIds::partitions);
    Map<AssignedTask, Integer> held = MemberAssignment.withEpoch(tasks, 0);
    for (HeldTaskIds ids : active) {
      List<Integer> epochs = ids.assignmentEpochs();
      for (int i = 0; i < ids.partitions().size(); i++) {
        // Apache Kafka before 4.3 stored no assignment epochs, so default to the member epoch.
        held.put(
            new AssignedTask(ids.subtopologyId(), ids.partitions().get(i), ACTIVE),
            epochs != null && i < epochs.size() ? epochs.get(i) : memberEpoch);
      }
    }
    return held;
  }
}
