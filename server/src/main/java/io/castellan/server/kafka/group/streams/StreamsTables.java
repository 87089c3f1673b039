package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.CurrentMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMember;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TargetMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.base.Journal;
import io.castellan.server.kafka.group.base.RecordCell;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.group.base.RecordTable;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The persistent state of a streams group and the indexes derived from it. Owned by its group. */
final class StreamsTables {
  /** The epoch of a new group. The first member to join bumps it. */
  private static final int FIRST_EPOCH = 1;

  private static final Metadata NEW_GROUP = new Metadata(FIRST_EPOCH, 0, -1, List.of(), -1, -1);
  private static final TargetMetadata NEVER_ASSIGNED = new TargetMetadata(FIRST_EPOCH, 0);

  private final String groupId;
  final RecordCell<Metadata> group;
  final RecordCell<TargetMetadata> targetEpoch;
  private final RecordTable<String, Topology> topology;
  final RecordTable<String, MemberMetadata> members;
  final RecordTable<String, SortedMap<TaskId, Role>> targets;
  final RecordTable<String, Progress> progress;

  final TaskOwners owners = new TaskOwners(this::processOf);
  private final Map<String, String> staticMembers = new HashMap<>();

  StreamsTables(String groupId, Journal journal) {
    this.groupId = groupId;
    this.group =
        new RecordCell<>(
            journal,
            NEW_GROUP,
            value -> StreamsRecords.ofGroup(StreamsRecords.GROUP, groupId, value));
    this.targetEpoch =
        new RecordCell<>(
            journal,
            NEVER_ASSIGNED,
            value -> StreamsRecords.ofGroup(StreamsRecords.TARGET_EPOCH, groupId, value));
    this.topology =
        new RecordTable<>(
            journal, (id, value) -> StreamsRecords.ofGroup(StreamsRecords.TOPOLOGY, id, value));
    this.members =
        new RecordTable<>(
            journal,
            (id, value) -> StreamsRecords.ofMember(StreamsRecords.MEMBER, groupId, id, value),
            this::onMember);
    this.targets =
        new RecordTable<>(
            journal,
            (id, tasks) ->
                StreamsRecords.ofMember(
                    StreamsRecords.TARGET,
                    groupId,
                    id,
                    tasks == null ? null : StreamsRecords.target(tasks)));
    this.progress =
        new RecordTable<>(
            journal,
            (id, now) ->
                StreamsRecords.ofMember(
                    StreamsRecords.PROGRESS,
                    groupId,
                    id,
                    now == null ? null : StreamsRecords.progress(now)),
            owners::onChange);
  }

  private void onMember(
      String id, @Nullable MemberMetadata before, @Nullable MemberMetadata after) {
    String instance = before == null ? null : before.instanceId();
    if (instance != null) {
      staticMembers.remove(instance, id);
    }
    String now = after == null ? null : after.instanceId();
    if (now != null) {
      staticMembers.put(now, id);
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

  void put(Topology value) {
    topology.put(groupId, value);
  }

  // ---- members ----

  /** Returns the member id of the static member with the instance id, or null. */
  @Nullable String memberOf(String instanceId) {
    return staticMembers.get(instanceId);
  }

  SortedMap<TaskId, Role> targetOf(String memberId) {
    SortedMap<TaskId, Role> target = targets.get(memberId);
    return target == null ? Collections.emptySortedMap() : target;
  }

  Progress progressOf(String memberId) {
    Progress now = progress.get(memberId);
    return now == null ? Progress.NONE : now;
  }

  void removeMember(String memberId) {
    progress.remove(memberId);
    targets.remove(memberId);
    members.remove(memberId);
  }

  // ---- persistence ----

  boolean isEmpty() {
    return !group.isThere()
        && !targetEpoch.isThere()
        && topology.isEmpty()
        && members.isEmpty()
        && targets.isEmpty()
        && progress.isEmpty();
  }

  /**
   * Applies a record during log replay.
   *
   * @param memberId empty for a group-level record
   */
  void load(short kind, String memberId, @Nullable ByteBuf value) {
    switch (kind) {
      case StreamsRecords.GROUP -> group.load(read(Metadata.class, value));
      case StreamsRecords.TOPOLOGY -> topology.load(groupId, read(Topology.class, value));
      case StreamsRecords.TARGET_EPOCH -> targetEpoch.load(read(TargetMetadata.class, value));
      case StreamsRecords.MEMBER -> members.load(memberId, read(MemberMetadata.class, value));
      case StreamsRecords.TARGET -> {
        TargetMember target = read(TargetMember.class, value);
        targets.load(memberId, target == null ? null : StreamsRecords.tasks(target));
      }
      case StreamsRecords.PROGRESS -> {
        CurrentMember member = read(CurrentMember.class, value);
        progress.load(memberId, member == null ? null : StreamsRecords.progress(member));
      }
      default -> {} // ignore record types that Castellan does not use
    }
  }

  private static <T extends Record> @Nullable T read(Class<T> type, @Nullable ByteBuf value) {
    return value == null ? null : RecordForm.read(type, value);
  }

  /** Returns the tombstones that delete the group. */
  List<CoordinatorRecord> tombstones() {
    List<CoordinatorRecord> records = new ArrayList<>();
    progress.rows().keySet().forEach(id -> records.add(progress.tombstone(id)));
    targets.rows().keySet().forEach(id -> records.add(targets.tombstone(id)));
    members.rows().keySet().forEach(id -> records.add(members.tombstone(id)));
    if (targetEpoch.isThere()) {
      records.add(targetEpoch.tombstone());
    }
    if (!topology.isEmpty()) {
      records.add(topology.tombstone(groupId));
    }
    if (group.isThere()) {
      records.add(group.tombstone());
    }
    return records;
  }
}
