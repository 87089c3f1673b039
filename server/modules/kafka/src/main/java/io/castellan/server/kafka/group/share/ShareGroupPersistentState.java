package io.castellan.server.kafka.group.share;

import static io.castellan.server.kafka.group.common.GroupRecordSerde.readRow;

import io.castellan.kafka.protocol.message.ShareGroupRecord;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
import io.castellan.server.kafka.group.common.LogBackedGroupMetadataField;
import io.castellan.server.kafka.group.common.LogBackedGroupMetadataMap;
import io.castellan.server.kafka.group.common.TargetAssignmentEpoch;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The persistent state of a share group. Owned by its group. */
final class ShareGroupPersistentState {
  /** The initial epoch of a new group, as in Apache Kafka. */
  static final GroupEpoch INITIAL_GROUP_EPOCH = new GroupEpoch(0, 0);

  static final TargetAssignmentEpoch INITIAL_TARGET_EPOCH = new TargetAssignmentEpoch(0, 0);

  final LogBackedGroupMetadataField<GroupEpoch> epoch;
  final LogBackedGroupMetadataMap<String, ShareGroupMember> members;
  final LogBackedGroupMetadataField<TargetAssignmentEpoch> targetEpoch;
  final LogBackedGroupMetadataMap<String, Set<TopicIdPartition>> targetAssignments;
  final LogBackedGroupMetadataMap<String, ShareMemberAssignment> currentAssignments;
  final LogBackedGroupMetadataField<ShareStatePartitionMetadata> stateMetadata;

  ShareGroupPersistentState(String groupId, GroupStateWriteQueue writeQueue) {
    epoch =
        new LogBackedGroupMetadataField<>(
            writeQueue, INITIAL_GROUP_EPOCH, row -> ShareGroupRecordSerde.epoch(groupId, row));
    members =
        new LogBackedGroupMetadataMap<>(
            writeQueue, (memberId, row) -> ShareGroupRecordSerde.member(groupId, memberId, row));
    targetEpoch =
        new LogBackedGroupMetadataField<>(
            writeQueue,
            INITIAL_TARGET_EPOCH,
            row -> ShareGroupRecordSerde.targetEpoch(groupId, row));
    targetAssignments =
        new LogBackedGroupMetadataMap<>(
            writeQueue, (memberId, row) -> ShareGroupRecordSerde.target(groupId, memberId, row));
    currentAssignments =
        new LogBackedGroupMetadataMap<>(
            writeQueue, (memberId, row) -> ShareGroupRecordSerde.current(groupId, memberId, row));
    stateMetadata =
        new LogBackedGroupMetadataField<>(
            writeQueue,
            ShareStatePartitionMetadata.NONE,
            row -> ShareGroupRecordSerde.statePartitionMetadata(groupId, row));
  }

  ShareMemberAssignment current(String memberId) {
    ShareMemberAssignment current = currentAssignments.get(memberId);
    return current == null ? ShareMemberAssignment.NONE : current;
  }

  Set<TopicIdPartition> target(String memberId) {
    Set<TopicIdPartition> target = targetAssignments.get(memberId);
    return target == null ? Set.of() : target;
  }

  /**
   * Removes a member's records. The member metadata record is removed last, because Apache Kafka
   * cannot load the tombstones in any other order.
   */
  void removeMember(String memberId) {
    currentAssignments.remove(memberId);
    targetAssignments.remove(memberId);
    members.remove(memberId);
  }

  /** Returns the names of all subscribed topics. */
  Set<String> subscribedTopics() {
    Set<String> topics = new TreeSet<>();
    members.rows().values().forEach(member -> topics.addAll(member.topics()));
    return topics;
  }

  // ---- persistence ----

  void load(short keyVersion, String name, @Nullable ByteBuf value) {
    switch (keyVersion) {
      case ShareGroupRecordSerde.MEMBER ->
          members.load(
              name, readRow(value, ShareGroupRecord.Member.class, ShareGroupRecordSerde::member));
      case ShareGroupRecordSerde.EPOCH ->
          epoch.load(readRow(value, ShareGroupRecord.Epoch.class, ShareGroupRecordSerde::epoch));
      case ShareGroupRecordSerde.TARGET_EPOCH ->
          targetEpoch.load(
              readRow(
                  value, ShareGroupRecord.TargetEpoch.class, ShareGroupRecordSerde::targetEpoch));
      case ShareGroupRecordSerde.TARGET ->
          targetAssignments.load(
              name, readRow(value, ShareGroupRecord.Target.class, ShareGroupRecordSerde::target));
      case ShareGroupRecordSerde.CURRENT ->
          currentAssignments.load(
              name, readRow(value, ShareGroupRecord.Current.class, ShareGroupRecordSerde::current));
      case ShareGroupRecordSerde.STATE_PARTITION_METADATA ->
          stateMetadata.load(
              readRow(
                  value,
                  ShareGroupRecord.States.class,
                  ShareGroupRecordSerde::statePartitionMetadata));
      default -> {
        // Ignore the obsolete share group partition metadata record (type 9), which predates the
        // final version of the protocol.
      }
    }
  }

  boolean isEmpty() {
    return !epoch.isPresent()
        && !targetEpoch.isPresent()
        && !stateMetadata.isPresent()
        && members.isEmpty()
        && targetAssignments.isEmpty()
        && currentAssignments.isEmpty();
  }

  /** Returns the tombstones that delete the group, in an order that Apache Kafka can load. */
  List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> tombstones = new ArrayList<>(currentAssignments.tombstones());
    tombstones.addAll(targetAssignments.tombstones());
    tombstones.addAll(members.tombstones());
    tombstones.addAll(stateMetadata.tombstones());
    tombstones.addAll(targetEpoch.tombstones());
    tombstones.addAll(epoch.tombstones());
    return tombstones;
  }
}
