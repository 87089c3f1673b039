package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.message.ShareGroupRecord;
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

/** The persistent state of a share group. Owned by its group. */
final class ShareTables {
  /** The epoch of a group that has no subscriptions yet, as in Apache Kafka. */
  static final GroupEpoch FIRST_EPOCH = new GroupEpoch(0, 0);

  static final TargetEpoch FIRST_TARGET = new TargetEpoch(0, 0);

  final RecordCell<GroupEpoch> epoch;
  final RecordTable<String, MemberDetails> members;
  final RecordCell<TargetEpoch> targetEpoch;
  final RecordTable<String, Set<TopicIdPartition>> targets;
  final RecordTable<String, CurrentAssignment> currents;
  final RecordCell<BegunTopics> states;

  ShareTables(String groupId, Journal journal) {
    epoch = new RecordCell<>(journal, FIRST_EPOCH, row -> ShareRecords.epoch(groupId, row));
    members =
        new RecordTable<>(journal, (memberId, row) -> ShareRecords.member(groupId, memberId, row));
    targetEpoch =
        new RecordCell<>(journal, FIRST_TARGET, row -> ShareRecords.targetEpoch(groupId, row));
    targets =
        new RecordTable<>(journal, (memberId, row) -> ShareRecords.target(groupId, memberId, row));
    currents =
        new RecordTable<>(journal, (memberId, row) -> ShareRecords.current(groupId, memberId, row));
    states = new RecordCell<>(journal, BegunTopics.NONE, row -> ShareRecords.states(groupId, row));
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

  /** Returns the names of all subscribed topics. */
  Set<String> topics() {
    Set<String> topics = new TreeSet<>();
    members.rows().values().forEach(member -> topics.addAll(member.topics()));
    return topics;
  }

  // ---- persistence ----

  void load(short kind, String name, @Nullable ByteBuf value) {
    switch (kind) {
      case ShareRecords.MEMBER ->
          members.load(name, read(value, ShareGroupRecord.Member.class, ShareRecords::member));
      case ShareRecords.EPOCH ->
          epoch.load(read(value, ShareGroupRecord.Epoch.class, ShareRecords::epoch));
      case ShareRecords.TARGET_EPOCH ->
          targetEpoch.load(
              read(value, ShareGroupRecord.TargetEpoch.class, ShareRecords::targetEpoch));
      case ShareRecords.TARGET ->
          targets.load(name, read(value, ShareGroupRecord.Target.class, ShareRecords::target));
      case ShareRecords.CURRENT ->
          currents.load(name, read(value, ShareGroupRecord.Current.class, ShareRecords::current));
      case ShareRecords.STATES ->
          states.load(read(value, ShareGroupRecord.States.class, ShareRecords::states));
      default -> {
        // Record type 9 predates the final version of the protocol and is obsolete.
      }
    }
  }

  private static <M extends Record, V> @Nullable V read(
      @Nullable ByteBuf value, Class<M> type, Function<M, V> row) {
    return value == null ? null : row.apply(RecordForm.read(type, value));
  }

  boolean isEmpty() {
    return !epoch.isThere()
        && !targetEpoch.isThere()
        && !states.isThere()
        && members.isEmpty()
        && targets.isEmpty()
        && currents.isEmpty();
  }

  /** Returns the tombstones that delete the group, in an order that Apache Kafka can load. */
  List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> gone = new ArrayList<>();
    currents.rows().keySet().forEach(id -> gone.add(currents.tombstone(id)));
    targets.rows().keySet().forEach(id -> gone.add(targets.tombstone(id)));
    members.rows().keySet().forEach(id -> gone.add(members.tombstone(id)));
    if (states.isThere()) {
      gone.add(states.tombstone());
    }
    if (targetEpoch.isThere()) {
      gone.add(targetEpoch.tombstone());
    }
    if (epoch.isThere()) {
      gone.add(epoch.tombstone());
    }
    return gone;
  }
}
