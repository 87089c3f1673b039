package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import io.castellan.server.kafka.shard.Shard;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The group coordinator state of one {@code __consumer_offsets} partition. Owned by its lane. */
public final class GroupShard implements Shard {
  private final long retentionCheckMs;
  private final Supplier<ErrorCode> admission;
  private final GroupTable groups;
  private final OffsetCommits commits;
  private final GroupDeletions deletions;
  private final ClassicRequests classic;
  private final MemberMetadataBudget.Account metadata;
  private final GroupReplay replay;
  private final PendingOffsets pending = new PendingOffsets();
  private long nextRetentionCheckMs = Long.MAX_VALUE;

  /**
   * Creates a shard without metrics or a member metadata limit.
   *
   * @param retentionCheckMs {@code offsets.retention.check.interval.ms}
   * @param factories a factory for each enabled group type other than classic
   */
  public GroupShard(
      ClassicGroups classics,
      long retentionCheckMs,
      Map<GroupKind, ModernGroup.Factory> factories) {
    this(
        classics,
        retentionCheckMs,
        factories,
        GroupEvents.IGNORED,
        () -> ErrorCode.NONE,
        new MemberMetadataBudget(Long.MAX_VALUE, bytes -> 0));
  }

  /**
   * Creates a shard.
   *
   * @param admission returns {@code NONE} if a consumer, share or streams group may be created, or
   *     the error for its first member
   * @param budget the member metadata budget shared by all shards of the broker
   */
  public GroupShard(
      ClassicGroups classics,
      long retentionCheckMs,
      Map<GroupKind, ModernGroup.Factory> factories,
      GroupEvents events,
      Supplier<ErrorCode> admission,
      MemberMetadataBudget budget) {
    this.retentionCheckMs = retentionCheckMs;
    this.admission = admission;
    GroupSettings settings = classics.settings();
    this.groups = new GroupTable(classics, factories);
    this.commits = new OffsetCommits(groups, settings, events);
    this.deletions = new GroupDeletions(groups, pending, settings, events);
    this.metadata = budget.new Account(groups);
    this.classic = new ClassicRequests(groups, events, metadata);
    this.replay = new GroupReplay(groups);
  }

  // ---- member requests ----

  /** Returns the entry point for JoinGroup, SyncGroup, Heartbeat and LeaveGroup. */
  public ClassicRequests classic() {
    return classic;
  }

  /** An action on a consumer, share or streams group. */
  public interface Request<G extends ModernGroup> {
    /** Runs the action on the shard's lane. */
    void run(G group);
  }

  /**
   * Runs an action on a consumer, share or streams group. An empty group of another type may be
   * converted.
   *
   * @param type the class that implements the group type
   * @param joins whether to create the group if it does not exist or holds only offsets
   * @param refused called instead of the action if no group of this type exists or can be created
   */
  public <G extends ModernGroup> void ask(
      String groupId,
      GroupKind kind,
      Class<G> type,
      boolean joins,
      Request<G> request,
      Consumer<ErrorCode> refused,
      long nowMs,
      Effects out) {
    GroupEntry known = groups.get(groupId);
    if (known != null && type.isInstance(known.group)) {
      request.run(type.cast(known.group));
      groups.arm(known);
      return;
    }
    Group before = known == null ? null : known.group;
    ErrorCode error = joins ? admission.get() : ErrorCode.GROUP_ID_NOT_FOUND;
    if (error != ErrorCode.NONE) {
      refused.accept(error);
      return;
    }
    G group = type.cast(groups.make(groupId, kind));
    // Pending members of a classic group can use their member ids in any other group type.
    boolean vacant =
        before != null
            && before.isEmpty()
            && (before.kind() == GroupKind.CLASSIC || !before.expectsMembers());
    if (before != null && vacant) {
      // The log may hold a classic group record that a previous coordinator failed to delete.
      group.replace(
          before instanceof ClassicGroup classic ? classic.allTombstones() : before.tombstones());
    } else if (before != null && !group.adopt(before, nowMs, out)) {
      refused.accept(ErrorCode.GROUP_ID_NOT_FOUND);
      return;
    }
    GroupEntry entry = groups.put(group);
    request.run(group);
    if (!group.isStored()) { // the group's first member was rejected
      if (before == null) {
        groups.remove(entry);
      } else {
        entry.group = before;
      }
    }
    groups.arm(entry);
  }

  /** Returns whether a group of any type, or committed offsets, exist under the group id. */
  public boolean knows(String groupId) {
    return groups.get(groupId) != null;
  }

  // ---- offsets ----

  /** Commits offsets; see {@link OffsetCommits#commit}. */
  public void commit(
      String groupId,
      CommitRequest request,
      Consumer<List<ErrorCode>> answer,
      long nowMs,
      Effects out) {
    commits.commit(groupId, request, answer, nowMs, out);
  }

  /** Returns a group's committed offsets; empty if the group does not exist. */
  public Map<TopicPartition, CommittedOffset> offsets(String groupId) {
    GroupEntry entry = groups.get(groupId);
    return entry == null ? Map.of() : Map.copyOf(entry.offsets);
  }

  /** Returns a group's committed offset for one partition, or null. */
  public @Nullable CommittedOffset offset(String groupId, TopicPartition partition) {
    GroupEntry entry = groups.get(groupId);
    return entry == null ? null : entry.offsets.get(partition);
  }

  /**
   * Returns whether an open transaction has a pending offset commit for the partition (KIP-447).
   */
  public boolean isUnstable(String groupId, TopicPartition partition) {
    return pending.contain(groupId, partition);
  }

  // ---- administration ----

  /** Returns all groups of this shard. */
  public Collection<Group> groups() {
    return groups.all().stream().map(entry -> entry.group).toList();
  }

  /** Returns the group, or null if it does not exist. */
  public @Nullable Group group(String groupId) {
    GroupEntry entry = groups.get(groupId);
    return entry == null ? null : entry.group;
  }

  /** Deletes a group; see {@link GroupDeletions#deleteGroup}. */
  public void deleteGroup(String groupId, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    deletions.deleteGroup(groupId, answer, nowMs, out);
  }

  /** Deletes offsets; see {@link GroupDeletions#deleteOffsets}. */
  public void deleteOffsets(
      String groupId,
      Collection<TopicPartition> partitions,
      Consumer<OffsetDeletion> answer,
      long nowMs,
      Effects out) {
    deletions.deleteOffsets(groupId, partitions, answer, nowMs, out);
  }

  /** Deletes the committed offsets of deleted partitions. */
  public void forgetPartitions(Collection<TopicPartition> partitions, Effects out) {
    deletions.forgetPartitions(partitions, out);
  }

  /** Removes all group state for deleted topics, except committed offsets. */
  public void forgetTopics(Set<Uuid> topics, long nowMs, Effects out) {
    deletions.forgetTopics(topics, nowMs, out);
  }

  // ---- loading ----

  @Override
  public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    replay.replay(key, value);
  }

  /**
   * Returns false. Losing an offset commit only makes a group consume some records again, as any
   * failure can, and groups should keep consuming while the partition is below its min ISR.
   */
  @Override
  public boolean waitsForReplicas() {
    return false;
  }

  /** Returns true. Otherwise a wall clock jump could make recent offsets look expired. */
  @Override
  public boolean startsOverWhenClockIsSet() {
    return true;
  }

  @Override
  public void onLoaded(int leaderEpoch, PendingRecords open, long nowMs, Effects out) {
    pending.follow(open);
    replay.finish(nowMs, out);
    groups.all().forEach(groups::arm);
    nextRetentionCheckMs = nowMs + retentionCheckMs;
  }

  @Override
  public void onTransactionCommitted(long nowMs) {
    replay.finishTransaction(nowMs);
  }

  @Override
  public void onUnloaded(long nowMs, Effects out) {
    for (GroupEntry entry : groups.all()) {
      entry.group.abandon(ErrorCode.NOT_COORDINATOR, nowMs, out);
    }
    groups.clear();
    metadata.update();
    nextRetentionCheckMs = Long.MAX_VALUE;
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Math.min(nextRetentionCheckMs, groups.wakeAtMs());
  }

  @Override
  public void onTime(long nowMs, Effects out) {
    groups.onTime(nowMs, out);
    metadata.update();
    if (nextRetentionCheckMs <= nowMs) {
      nextRetentionCheckMs = nowMs + retentionCheckMs;
      deletions.checkRetention(nowMs, out);
    }
  }
}
