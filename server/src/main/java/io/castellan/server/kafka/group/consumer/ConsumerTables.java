package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.message.ConsumerGroupCurrentMemberAssignmentRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMemberMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupMetadataRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupRegularExpressionRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMemberRecord;
import io.castellan.kafka.protocol.message.ConsumerGroupTargetAssignmentMetadataRecord;
import io.castellan.server.kafka.group.base.GroupEpoch;
import io.castellan.server.kafka.group.base.Journal;
import io.castellan.server.kafka.group.base.RecordCell;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.group.base.RecordTable;
import io.castellan.server.kafka.group.base.TargetEpoch;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The persistent state of a consumer group. Owned by its group. */
final class ConsumerTables {
  /** The epoch of a group that has no subscriptions yet, as in Apache Kafka. */
  static final GroupEpoch FIRST_EPOCH = new GroupEpoch(1, 0);

  static final TargetEpoch FIRST_TARGET = new TargetEpoch(1, 0);

  final Roster roster = new Roster();
  final RecordCell<GroupEpoch> epoch;

  /** Whether the log has a partition metadata record written by a broker before 4.1. */
  final RecordCell<Boolean> oldTopics;

  final RecordTable<String, MemberMetadata> members;
  final RecordCell<TargetEpoch> targetEpoch;
  final RecordTable<String, Set<TopicIdPartition>> targets;
  final RecordTable<String, CurrentAssignment> currents;
  final RecordTable<String, FoundTopics> regexes;

  ConsumerTables(String groupId, Journal journal) {
    epoch = new RecordCell<>(journal, FIRST_EPOCH, row -> ConsumerRecords.epoch(groupId, row));
    oldTopics = new RecordCell<>(journal, false, row -> ConsumerRecords.noOldTopics(groupId));
    members =
        new RecordTable<>(
            journal,
            (memberId, row) -> ConsumerRecords.member(groupId, memberId, row),
            roster::onMember);
    targetEpoch =
        new RecordCell<>(journal, FIRST_TARGET, row -> ConsumerRecords.targetEpoch(groupId, row));
    targets =
        new RecordTable<>(
            journal, (memberId, row) -> ConsumerRecords.target(groupId, memberId, row));
    currents =
        new RecordTable<>(
            journal,
            (memberId, row) -> ConsumerRecords.current(groupId, memberId, row),
            roster::onCurrent);
    regexes =
        new RecordTable<>(journal, (regex, row) -> ConsumerRecords.regex(groupId, regex, row));
  }

  CurrentAssignment current(String memberId) {
    CurrentAssignment current = currents.get(memberId);
    return current == null ? CurrentAssignment.NONE : current;
  }

  Set<TopicIdPartition> target(String memberId) {
    Set<TopicIdPartition> target = targets.get(memberId);
    return target == null ? Set.of() : target;
  }

  /**
   * Removes a member's rows. The member metadata is removed last, because Apache Kafka cannot load
   * any other order.
   */
  void removeMember(String memberId) {
    currents.remove(memberId);
    targets.remove(memberId);
    members.remove(memberId);
  }

  /** Returns the names of all topics subscribed to by name or by resolved regular expression. */
  Set<String> topics() {
    Set<String> topics = new TreeSet<>(roster.topics());
    for (String regex : roster.regexes()) {
      FoundTopics found = regexes.get(regex);
      if (found != null) {
        topics.addAll(found.topics());
      }
    }
    return topics;
  }

  // ---- persistence ----

  void load(short keyVersion, String name, @Nullable ByteBuf value) {
    switch (keyVersion) {
      case ConsumerRecords.EPOCH ->
          epoch.load(read(value, ConsumerGroupMetadataRecord.Value.class, ConsumerRecords::epoch));
      case ConsumerRecords.TOPICS_BEFORE_4_1 -> oldTopics.load(value == null ? null : true);
      case ConsumerRecords.MEMBER ->
          members.load(
              name,
              read(value, ConsumerGroupMemberMetadataRecord.Value.class, ConsumerRecords::member));
      case ConsumerRecords.TARGET_EPOCH ->
          targetEpoch.load(
              read(
                  value,
                  ConsumerGroupTargetAssignmentMetadataRecord.Value.class,
                  ConsumerRecords::targetEpoch));
      case ConsumerRecords.TARGET ->
          targets.load(
              name,
              read(
                  value,
                  ConsumerGroupTargetAssignmentMemberRecord.Value.class,
                  ConsumerRecords::target));
      case ConsumerRecords.CURRENT ->
          currents.load(
              name,
              read(
                  value,
                  ConsumerGroupCurrentMemberAssignmentRecord.Value.class,
                  ConsumerRecords::current));
      case ConsumerRecords.REGEX ->
          regexes.load(
              name,
              read(
                  value, ConsumerGroupRegularExpressionRecord.Value.class, ConsumerRecords::regex));
      default ->
          throw new IllegalArgumentException("Unknown consumer group record type " + keyVersion);
    }
  }

  private static <M extends Record, V> @Nullable V read(
      @Nullable ByteBuf value, Class<M> type, Function<M, V> row) {
    return value == null ? null : row.apply(RecordForm.read(type, value));
  }

  boolean isEmpty() {
    return !epoch.isThere()
        && !oldTopics.isThere()
        && !targetEpoch.isThere()
        && members.isEmpty()
        && targets.isEmpty()
        && currents.isEmpty()
        && regexes.isEmpty();
  }

  /** Returns the records of all rows, except the legacy partition metadata. */
  List<CoordinatorRecord> records() {
    List<CoordinatorRecord> records = new ArrayList<>(epoch.records());
    records.addAll(members.records());
    records.addAll(regexes.records());
    records.addAll(targets.records());
    records.addAll(targetEpoch.records());
    records.addAll(currents.records());
    return records;
  }

  /** Returns the tombstones that delete the group, in an order that Apache Kafka can load. */
  List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> gone = new ArrayList<>();
    currents.rows().keySet().forEach(id -> gone.add(currents.tombstone(id)));
    targets.rows().keySet().forEach(id -> gone.add(targets.tombstone(id)));
    members.rows().keySet().forEach(id -> gone.add(members.tombstone(id)));
    regexes.rows().keySet().forEach(regex -> gone.add(regexes.tombstone(regex)));
    if (targetEpoch.isThere()) {
      gone.add(targetEpoch.tombstone());
    }
    if (oldTopics.isThere()) {
      gone.add(oldTopics.tombstone());
    }
    if (epoch.isThere()) {
      gone.add(epoch.tombstone());
    }
    return gone;
  }
}
