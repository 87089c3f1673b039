package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.CurrentMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
import io.castellan.server.kafka.group.common.LogBackedGroupMetadataField;
import io.castellan.server.kafka.group.common.LogBackedGroupMetadataMap;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The persistent state of a streams group and the indexes derived from it. Owned by its group. */
final class StreamsGroupPersistentState {
  /** The epoch of a new group. The first member to join bumps it. */
  private static final int FIRST_EPOCH = 1;

  private static final Metadata NEW_GROUP = new Metadata(FIRST_EPOCH, 0, -1, List.of(), -1, -1);
  private static final TargetMetadata NEVER_ASSIGNED = new TargetMetadata(FIRST_EPOCH, 0);

  private final String groupId;
  final LogBackedGroupMetadataField<Metadata> group;
  final LogBackedGroupMetadataField<TargetMetadata> targetEpoch;
  private final LogBackedGroupMetadataMap<String, Topology> topology;
  final LogBackedGroupMetadataMap<String, MemberMetadata> members;
  final LogBackedGroupMetadataMap<String, SortedMap<TaskId, StreamsTaskRole>> targetAssignments;
  final LogBackedGroupMetadataMap<String, StreamsMemberAssignment> currentAssignments;

  final StreamsTaskOwnerIndex owners = new StreamsTaskOwnerIndex(this::processOf);
  private final Map<String, String> staticMembers = new HashMap<>();

  StreamsGroupPersistentState(String groupId, GroupStateWriteQueue writeQueue) {
    this.groupId = groupId;
    this.group =
        new LogBackedGroupMetadataField<>(
            writeQueue,
            NEW_GROUP,
            value ->
                StreamsGroupRecordSerde.ofGroup(StreamsGroupRecordSerde.GROUP, groupId, value));
    this.targetEpoch =
        new LogBackedGroupMetadataField<>(
            writeQueue,
            NEVER_ASSIGNED,
            value ->
                StreamsGroupRecordSerde.ofGroup(
                    StreamsGroupRecordSerde.TARGET_EPOCH, groupId, value));
    this.topology =
        new LogBackedGroupMetadataMap<>(
            writeQueue,
            (id, value) ->
                StreamsGroupRecordSerde.ofGroup(StreamsGroupRecordSerde.TOPOLOGY, id, value));
    this.members =
        new LogBackedGroupMetadataMap<>(
            writeQueue,
            (id, value) ->
                StreamsGroupRecordSerde.ofMember(
                    StreamsGroupRecordSerde.MEMBER, groupId, id, value),
            this::onMemberChanged);
    this.targetAssignments =
        new LogBackedGroupMetadataMap<>(
            writeQueue,
            (id, tasks) ->
                StreamsGroupRecordSerde.ofMember(
                    StreamsGroupRecordSerde.TARGET,
                    groupId,
                    id,
                    tasks == null ? null : StreamsGroupRecordSerde.target(tasks)));
    this.currentAssignments =
        new LogBackedGroupMetadataMap<>(
            writeQueue,
            (id, current) ->
                StreamsGroupRecordSerde.ofMember(
                    StreamsGroupRecordSerde.CURRENT_ASSIGNMENT,
                    groupId,
                    id,
                    current == null ? null : StreamsGroupRecordSerde.currentAssignment(current)),
            owners::onChange);
  }

  private void onMemberChanged(
      String id, @Nullable MemberMetadata before, @Nullable MemberMetadata after) {
    String oldInstanceId = before == null ? null : before.instanceId();
    if (oldInstanceId != null) {
      staticMembers.remove(oldInstanceId, id);
    }
    String newInstanceId = after == null ? null : after.instanceId();
    if (newInstanceId != null) {
      staticMembers.put(newInstanceId, id);
    }
  }

  private @Nullable String processOf(String memberId) {
    MemberMetadata member = members.get(memberId);
    return member == null ? null : member.processId();
  }

  // ---- group ----

  /** Returns the application's topology; null before the first member joins. */
  @Nullable Topology topology() {
    return topology.get(groupId);
  }

  void putTopology(Topology value) {
    topology.put(groupId, value);
  }

  // ---- members ----

  /** Returns the member id of the static member with the instance id, or null. */
  @Nullable String staticMemberId(String instanceId) {
    return staticMembers.get(instanceId);
  }

  SortedMap<TaskId, StreamsTaskRole> targetOf(String memberId) {
    SortedMap<TaskId, StreamsTaskRole> target = targetAssignments.get(memberId);
    return target == null ? Collections.emptySortedMap() : target;
  }

  StreamsMemberAssignment currentAssignmentOf(String memberId) {
    StreamsMemberAssignment current = currentAssignments.get(memberId);
    return current == null ? StreamsMemberAssignment.NONE : current;
  }

  void removeMember(String memberId) {
    currentAssignments.remove(memberId);
    targetAssignments.remove(memberId);
    members.remove(memberId);
  }

  // ---- persistence ----

  boolean isEmpty() {
    return !group.isPresent()
        && !targetEpoch.isPresent()
        && topology.isEmpty()
        && members.isEmpty()
        && targetAssignments.isEmpty()
        && currentAssignments.isEmpty();
  }

  /**
   * Applies a record during log replay.
   *
   * @param memberId empty for a group-level record
   */
  void load(short keyVersion, String memberId, @Nullable ByteBuf value) {
    switch (keyVersion) {
      case StreamsGroupRecordSerde.GROUP -> group.load(read(Metadata.class, value));
      case StreamsGroupRecordSerde.TOPOLOGY -> topology.load(groupId, read(Topology.class, value));
      case StreamsGroupRecordSerde.TARGET_EPOCH ->
          targetEpoch.load(read(TargetMetadata.class, value));
      case StreamsGroupRecordSerde.MEMBER ->
          members.load(memberId, read(MemberMetadata.class, value));
      case StreamsGroupRecordSerde.TARGET ->
          targetAssignments.load(
              memberId,
              GroupRecordSerde.readRow(value, TargetMember.class, StreamsGroupRecordSerde::tasks));
      case StreamsGroupRecordSerde.CURRENT_ASSIGNMENT ->
          currentAssignments.load(
              memberId,
              GroupRecordSerde.readRow(
                  value, CurrentMember.class, StreamsGroupRecordSerde::currentAssignment));
      default -> {} // ignore record types that Castellan does not use
    }
  }

  private static <T extends Record> @Nullable T read(Class<T> type, @Nullable ByteBuf value) {
    return value == null ? null : GroupRecordSerde.read(type, value);
  }

  /** Returns the tombstones that delete the group. */
  List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> tombstones = new ArrayList<>(currentAssignments.tombstones());
    tombstones.addAll(targetAssignments.tombstones());
    tombstones.addAll(members.tombstones());
    tombstones.addAll(targetEpoch.tombstones());
    tombstones.addAll(topology.tombstones());
    tombstones.addAll(group.tombstones());
    return tombstones;
  }
}
