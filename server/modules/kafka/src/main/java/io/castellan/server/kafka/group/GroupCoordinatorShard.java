package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorShard;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.ModernGroup;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The group coordinator state of one {@code __consumer_offsets} partition. Owned by its lane. */
public final class GroupCoordinatorShard implements CoordinatorShard {
  private final long retentionCheckMs;
  private final Supplier<ErrorCode> creationCheck;
  private final GroupRegistry groups;
  private final OffsetCommitManager commits;
  private final GroupDeletionManager deletions;
  private final ClassicGroupRequestRouter classic;
  private final JoinMetadataLimiter.Account metadataBudget;
  private final GroupRecordReplayer replayer;
  private final GroupBudget stateBudget;
  private final PendingTransactionalOffsets pending = new PendingTransactionalOffsets();
  private long nextRetentionCheckMs = Long.MAX_VALUE;

  /**
   * Creates a shard without metrics and without limits on its memory.
   *
   * @param retentionCheckMs {@code offsets.retention.check.interval.ms}
   * @param factories a factory for each enabled group type other than classic
   */
  public GroupCoordinatorShard(
      ClassicGroupFactory classicFactory,
      long retentionCheckMs,
      Map<GroupKind, ModernGroup.Factory> factories) {
    this(
        classicFactory,
        retentionCheckMs,
        factories,
        GroupMetricsListener.NOOP,
        () -> ErrorCode.NONE,
        new JoinMetadataLimiter(Long.MAX_VALUE, bytes -> 0),
        StateBudget.unlimited(),
        LoadGuard.NONE);
  }

  /**
   * Creates a group coordinator shard.
   *
   * @param creationCheck returns {@code NONE} if a consumer, share or streams group may be created,
   *     and otherwise the error to send to the joining member
   * @param budget the memory limit for JoinGroup metadata, shared by all shards of the broker
   */
  public GroupCoordinatorShard(
      ClassicGroupFactory classicFactory,
      long retentionCheckMs,
      Map<GroupKind, ModernGroup.Factory> factories,
      GroupMetricsListener metrics,
      Supplier<ErrorCode> creationCheck,
      JoinMetadataLimiter budget,
      Scope scope,
      LoadGuard loadGuard) {
    this.stateBudget = new GroupBudget(scope);
    this.retentionCheckMs = retentionCheckMs;
    this.creationCheck = creationCheck;
    GroupCoordinatorOptions options = classicFactory.options();
    this.groups = new GroupRegistry(classicFactory, factories, stateBudget, metrics);
    this.commits = new OffsetCommitManager(groups, pending, options, metrics);
    this.deletions = new GroupDeletionManager(groups, pending, options, metrics);
    this.metadataBudget = budget.new Account(groups);
    this.classic = new ClassicGroupRequestRouter(groups, metrics, metadataBudget);
    this.replayer = new GroupRecordReplayer(groups, loadGuard);
  }

  // ---- member requests ----

  /** Returns the entry point for JoinGroup, SyncGroup, Heartbeat and LeaveGroup. */
  public ClassicGroupRequestRouter classic() {
    return classic;
  }

  /** An action on a consumer, share or streams group. */
  public interface GroupAction<G extends ModernGroup<?, ?>> {
    /** Runs the action on the shard's lane. */
    void run(G group);
  }

  /**
   * Runs an action on a consumer, share or streams group. If an empty group of another type has the
   * same id, it may be replaced by a group of the requested type.
   *
   * @param type the class that implements the group type
   * @param createIfAbsent whether to create the group if it does not exist or holds only offsets
   * @param onError called instead of the action if no group of this type exists or can be created.
   *     If no group has the id, {@code GROUP_ID_NOT_FOUND} has no message, because each API words
   *     it differently.
   */
  public <G extends ModernGroup<?, ?>> void withGroup(
      String groupId,
      GroupKind kind,
      Class<G> type,
      boolean createIfAbsent,
      GroupAction<G> action,
      Consumer<GroupException> onError,
      long nowMs,
      CoordinatorResult out) {
    GroupAndCommittedOffsets existing = groups.get(groupId);
    if (existing != null && type.isInstance(existing.group)) {
      action.run(type.cast(existing.group));
      groups.schedule(existing);
      return;
    }
    Group previous = existing == null ? null : existing.group;
    if (!createIfAbsent) {
      onError.accept(
          previous == null
              ? new GroupException(ErrorCode.GROUP_ID_NOT_FOUND)
              : GroupException.otherType(groupId, kind));
      return;
    }
    G group;
    try {
      group = type.cast(create(groupId, kind, existing, nowMs, out));
    } catch (GroupException refusal) {
      onError.accept(refusal);
      return;
    }
    GroupAndCommittedOffsets entry = groups.put(group);
    if (previous == null && !stateBudget.admitsState(entry, 0)) {
      groups.remove(entry);
      onError.accept(new GroupException(ErrorCode.GROUP_MAX_SIZE_REACHED, Group.NO_ROOM));
      return;
    }
    action.run(group);
    if (!group.hasRecords()) {
      // The new group's first member was rejected, so undo the creation of the group.
      if (previous == null) {
        groups.remove(entry);
      } else {
        entry.group = previous;
      }
    }
    groups.schedule(entry);
  }

  /** Creates a group that succeeds the existing one of another type, if there is one. */
  private ModernGroup<?, ?> create(
      String groupId,
      GroupKind kind,
      @Nullable GroupAndCommittedOffsets existing,
      long nowMs,
      CoordinatorResult out)
      throws GroupException {
    ErrorCode error = creationCheck.get();
    if (error != ErrorCode.NONE) {
      throw new GroupException(error);
    }
    ModernGroup<?, ?> group = groups.create(groupId, kind);
    if (existing == null) {
      return group;
    }
    if (kind == GroupKind.SHARE && !existing.offsets.isEmpty()) {
      // The share group would lock the stopped consumers out, and let their offsets expire.
      throw GroupException.otherType(groupId, kind);
    }
    Group previous = existing.group;
    if (previous.isEmpty() && previous instanceof ClassicGroup empty) {
      // Member ids that it has issued can still be used to join the new group. All possible
      // tombstones are written, because an earlier coordinator may have failed to delete a record.
      group.replace(empty.allTombstones());
    } else if (previous.isEmpty() && !previous.hasPendingMembers()) {
      group.replace(previous.tombstones());
    } else {
      group.upgradeFrom(previous, nowMs, out);
    }
    return group;
  }

  /** Returns whether a group of any type, or committed offsets, exist under the group id. */
  public boolean hasGroup(String groupId) {
    return groups.get(groupId) != null;
  }

  // ---- offsets ----

  /** Commits offsets; see {@link OffsetCommitManager#commit}. */
  public void commit(
      String groupId,
      CommitOffsetsRequest request,
      Consumer<List<ErrorCode>> callback,
      long nowMs,
      CoordinatorResult out) {
    commits.commit(groupId, request, callback, nowMs, out);
  }

  /** Returns a group's committed offsets; empty if the group does not exist. */
  public Map<TopicPartition, CommittedOffset> offsets(String groupId) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    return entry == null ? Map.of() : new HashMap<>(entry.offsets);
  }

  /** Returns a group's committed offset for one partition, or null. */
  public @Nullable CommittedOffset offset(String groupId, TopicPartition partition) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    return entry == null ? null : entry.offsets.get(partition);
  }

  /**
   * Returns whether an open transaction has a pending offset commit for the partition (KIP-447).
   */
  public boolean hasPendingOffset(String groupId, TopicPartition partition) {
    return pending.contains(groupId, partition);
  }

  // ---- administration ----

  /** Returns all groups of this shard. */
  public Collection<Group> groups() {
    return groups.all().stream().map(entry -> entry.group).toList();
  }

  /** Returns the group, or null if it does not exist. */
  public @Nullable Group group(String groupId) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    return entry == null ? null : entry.group;
  }

  /** Deletes a group; see {@link GroupDeletionManager#deleteGroup}. */
  public void deleteGroup(
      String groupId, Consumer<ErrorCode> callback, long nowMs, CoordinatorResult out) {
    deletions.deleteGroup(groupId, callback, nowMs, out);
  }

  /** Deletes offsets; see {@link GroupDeletionManager#deleteOffsets}. */
  public void deleteOffsets(
      String groupId,
      Collection<TopicPartition> partitions,
      Consumer<OffsetDeleteResult> callback,
      long nowMs,
      CoordinatorResult out) {
    deletions.deleteOffsets(groupId, partitions, callback, nowMs, out);
  }

  /** Deletes the committed offsets of deleted partitions. */
  public void onPartitionsDeleted(Collection<TopicPartition> partitions, CoordinatorResult out) {
    deletions.onPartitionsDeleted(partitions, out);
  }

  /** Removes all group state for deleted topics, except committed offsets. */
  public void onTopicsDeleted(Set<Uuid> topics, long nowMs, CoordinatorResult out) {
    deletions.onTopicsDeleted(topics, nowMs, out);
  }

  // ---- loading ----

  @Override
  public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    replayer.replay(key, value);
  }

  /**
   * Returns false: after loading, the group coordinator serves requests without waiting for the ISR
   * to replicate its log. This lets groups keep consuming while the {@code __consumer_offsets}
   * partition is below its min ISR. The risk is a lost offset commit, which only makes a group
   * consume some records again.
   */
  @Override
  public boolean waitsForReplicas() {
    return false;
  }

  /**
   * Returns true: the group coordinator must be reloaded after a wall clock jump, which could
   * otherwise make recently committed offsets look expired.
   */
  @Override
  public boolean reloadsOnClockJump() {
    return true;
  }

  @Override
  public void onLoaded(
      int leaderEpoch, OpenTxnKeys pendingKeys, long nowMs, CoordinatorResult out) {
    pending.track(pendingKeys);
    stateBudget.setPendingOffsets(pending.heapBytes());
    replayer.finish(nowMs, out);
    groups.all().forEach(groups::schedule);
    nextRetentionCheckMs = nowMs + retentionCheckMs;
  }

  @Override
  public void onTransactionCommitted(long nowMs) {
    replayer.finishTransaction(nowMs);
  }

  @Override
  public void onTransactionEnded() {
    stateBudget.setPendingOffsets(pending.heapBytes());
  }

  @Override
  public void onUnloaded(long nowMs, CoordinatorResult out) {
    for (GroupAndCommittedOffsets entry : groups.all()) {
      entry.group.close(ErrorCode.NOT_COORDINATOR, nowMs, out);
    }
    groups.clear();
    metadataBudget.update();
    nextRetentionCheckMs = Long.MAX_VALUE;
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Math.min(nextRetentionCheckMs, groups.wakeAtMs());
  }

  @Override
  public void onTime(long nowMs, CoordinatorResult out) {
    groups.onTime(nowMs, out);
    metadataBudget.update();
    if (nextRetentionCheckMs <= nowMs) {
      nextRetentionCheckMs = nowMs + retentionCheckMs;
      deletions.cleanupExpiredOffsets(nowMs, out);
    }
  }
}
