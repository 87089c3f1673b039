package io.castellan.server.kafka.group.consumer;

import static io.castellan.server.kafka.group.common.GroupRecordSerde.readRow;

import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupRegularExpressionRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMemberRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMetadataRecord;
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

/** The persistent state of a consumer group. Owned by its group. */
final class ConsumerGroupPersistentState {
  /** The initial epoch of a new group, as in Apache Kafka. */
  static final GroupEpoch INITIAL_GROUP_EPOCH = new GroupEpoch(1, 0);

  static final TargetAssignmentEpoch INITIAL_TARGET_EPOCH = new TargetAssignmentEpoch(1, 0);

  final ConsumerGroupMemberIndex index = new ConsumerGroupMemberIndex();
  final LogBackedGroupMetadataField<GroupEpoch> epoch;

  /** Whether the log has a partition metadata record written by a broker before 4.1. */
  final LogBackedGroupMetadataField<Boolean> legacyPartitionMetadata;

  final LogBackedGroupMetadataMap<String, ConsumerGroupMember> members;
  final LogBackedGroupMetadataField<TargetAssignmentEpoch> targetEpoch;
  final LogBackedGroupMetadataMap<String, Set<TopicIdPartition>> targetAssignments;
  final LogBackedGroupMetadataMap<String, ConsumerMemberAssignment> currentAssignments;
  final LogBackedGroupMetadataMap<String, ResolvedRegularExpression> regexes;

  ConsumerGroupPersistentState(String groupId, GroupStateWriteQueue writeQueue) {
    epoch =
        new LogBackedGroupMetadataField<>(
            writeQueue, INITIAL_GROUP_EPOCH, row -> ConsumerGroupRecordSerde.epoch(groupId, row));
    legacyPartitionMetadata =
        new LogBackedGroupMetadataField<>(
            writeQueue, false, row -> ConsumerGroupRecordSerde.partitionMetadataTombstone(groupId));
    members =
        new LogBackedGroupMetadataMap<>(
            writeQueue,
            (memberId, row) -> ConsumerGroupRecordSerde.member(groupId, memberId, row),
            index::onMemberChanged);
    targetEpoch =
        new LogBackedGroupMetadataField<>(
            writeQueue,
            INITIAL_TARGET_EPOCH,
            row -> ConsumerGroupRecordSerde.targetEpoch(groupId, row));
    targetAssignments =
        new LogBackedGroupMetadataMap<>(
            writeQueue, (memberId, row) -> ConsumerGroupRecordSerde.target(groupId, memberId, row));
    currentAssignments =
        new LogBackedGroupMetadataMap<>(
            writeQueue,
            (memberId, row) -> ConsumerGroupRecordSerde.current(groupId, memberId, row),
            index::onAssignmentChanged);
    regexes =
        new LogBackedGroupMetadataMap<>(
            writeQueue, (regex, row) -> ConsumerGroupRecordSerde.regex(groupId, regex, row));
  }

  ConsumerMemberAssignment current(String memberId) {
    ConsumerMemberAssignment current = currentAssignments.get(memberId);
    return current == null ? ConsumerMemberAssignment.NONE : current;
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

  /** Returns the names of all topics subscribed to by name or by resolved regular expression. */
  Set<String> subscribedTopics() {
    Set<String> topics = new TreeSet<>(index.topics());
    for (String regex : index.regexes()) {
      ResolvedRegularExpression resolved = regexes.get(regex);
      if (resolved != null) {
        topics.addAll(resolved.topics());
      }
    }
    return topics;
  }

  // ---- persistence ----

  void load(short keyVersion, String name, @Nullable ByteBuf value) {
    switch (keyVersion) {
      case ConsumerGroupRecordSerde.EPOCH ->
          epoch.load(
              readRow(
                  value, ConsumerGroupMetadataRecord.Value.class, ConsumerGroupRecordSerde::epoch));
      case ConsumerGroupRecordSerde.LEGACY_PARTITION_METADATA ->
          legacyPartitionMetadata.load(value == null ? null : true);
      case ConsumerGroupRecordSerde.MEMBER ->
          members.load(
              name,
              readRow(
                  value,
                  ConsumerGroupMemberMetadataRecord.Value.class,
                  ConsumerGroupRecordSerde::member));
      case ConsumerGroupRecordSerde.TARGET_EPOCH ->
          targetEpoch.load(
              readRow(
                  value,
                  ConsumerGroupTargetAssignmentMetadataRecord.Value.class,
                  ConsumerGroupRecordSerde::targetEpoch));
      case ConsumerGroupRecordSerde.TARGET ->
          targetAssignments.load(
              name,
              readRow(
                  value,
                  ConsumerGroupTargetAssignmentMemberRecord.Value.class,
                  ConsumerGroupRecordSerde::target));
      case ConsumerGroupRecordSerde.CURRENT ->
          currentAssignments.load(
              name,
              readRow(
                  value,
                  ConsumerGroupCurrentMemberAssignmentRecord.Value.class,
                  ConsumerGroupRecordSerde::current));
      case ConsumerGroupRecordSerde.REGEX ->
          regexes.load(
              name,
              readRow(
                  value,
                  ConsumerGroupRegularExpressionRecord.Value.class,
                  ConsumerGroupRecordSerde::regex));
      default ->
          throw new IllegalArgumentException("Unknown consumer group record type " + keyVersion);
    }
  }

  boolean isEmpty() {
    return !epoch.isPresent()
        && !legacyPartitionMetadata.isPresent()
        && !targetEpoch.isPresent()
        && members.isEmpty()
        && targetAssignments.isEmpty()
        && currentAssignments.isEmpty()
        && regexes.isEmpty();
  }

  /**
   * Returns the log records for the group's whole state. The legacy partition metadata record,
   * which only brokers before 4.1 write, is left out.
   */
  List<CoordinatorRecord> records() {
    List<CoordinatorRecord> records = new ArrayList<>(epoch.records());
    records.addAll(members.records());
    records.addAll(regexes.records());
    records.addAll(targetAssignments.records());
    records.addAll(targetEpoch.records());
    records.addAll(currentAssignments.records());
    return records;
  }

  /** Returns the tombstones that delete the group, in an order that Apache Kafka can load. */
  List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> tombstones = new ArrayList<>(currentAssignments.tombstones());
    tombstones.addAll(targetAssignments.tombstones());
    tombstones.addAll(members.tombstones());
    tombstones.addAll(regexes.tombstones());
    tombstones.addAll(targetEpoch.tombstones());
    tombstones.addAll(legacyPartitionMetadata.tombstones());
    tombstones.addAll(epoch.tombstones());
    return tombstones;
  }
}
