package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.MemberTimeouts;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.OffsetCommitPartitionValidator;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A share group (KIP-932). Owned by its shard's lane. */
public final class ShareGroup implements ModernGroup {
  /** The heap that a group without state holds, with its entry in the shard. */
  private static final int EMPTY_BYTES = 2000;

  final ShareGroupPersistentState tables;
  final ShareTargetAssignmentUpdater targetAssigner;
  final ShareGroupConfigAndServices context;
  final MemberTimeouts timeouts;
  final ShardHandle shardHandle;

  final ShareStateRequestSender stateSync;

  private final String id;
  private final GroupStateWriteQueue writeQueue;

  /** Creates an empty group. */
  public ShareGroup(String id, ShareGroupConfigAndServices context, ShardHandle shardHandle) {
    this.id = id;
    this.context = context;
    this.shardHandle = shardHandle;
    this.stateSync = new ShareStateRequestSender(this, context.stateClient());
    this.writeQueue =
        new GroupStateWriteQueue(
            this::updateTargetAssignment,
            (nowMs, out) -> {
              checkPendingDeletions(nowMs, out);
              shardHandle.rescheduleTimer();
            });
    this.tables = new ShareGroupPersistentState(id, writeQueue);
    this.timeouts = new MemberTimeouts(tables.members);
    this.targetAssigner = new ShareTargetAssignmentUpdater(tables, context.cluster(), shardHandle);
  }

  private void checkPendingDeletions(long nowMs, CoordinatorResult out) {
    if (writeQueue.isIdle()) {
      stateSync.checkPendingDeletions(nowMs, out);
    }
  }

  private void updateTargetAssignment(long nowMs) {
    targetAssigner.update(nowMs);
  }

  /** Handles a ShareGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      ShareHeartbeatRequest request,
      Consumer<ShareHeartbeatResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (request.epoch() < 0) {
      writeQueue.submit(
          new ShareGroupLeaveOperation(this, List.of(request.memberId()), callback), nowMs, out);
      return;
    }
    if (tables.members.get(request.memberId()) != null) {
      // Renew the session now, so that a slow log write cannot expire the member.
      timeouts.renewSession(request.memberId(), nowMs + heartbeatConfig().sessionTimeoutMs());
    }
    writeQueue.submit(new ShareGroupHeartbeatOperation(this, request, callback), nowMs, out);
  }

  static ShareHeartbeatResult unknownMember(String memberId) {
    return ShareHeartbeatResult.forError(
        ErrorCode.UNKNOWN_MEMBER_ID, "Member " + memberId + " is not a member of the group.");
  }

  void removeMember(String memberId) {
    timeouts.cancelAll(memberId);
    tables.removeMember(memberId);
    targetAssigner.onChange();
  }

  MemberHeartbeatConfig heartbeatConfig() {
    return context.heartbeatConfigs().of(id);
  }

  // ---- share partition state ----

  /**
   * Returns whether some partitions cannot be assigned yet because their state is being
   * initialized.
   */
  boolean isInitializing() {
    return !tables.stateMetadata.get().initializing().isEmpty();
  }

  /** Returns the group epoch, which increases with every change of members or subscriptions. */
  public int epoch() {
    return tables.epoch.get().epoch();
  }

  /**
   * Called when the share coordinators have initialized partitions; see {@link
   * ShareGroupStateClient}.
   */
  public void onStateInitialized(
      Set<TopicIdPartition> partitions, long nowMs, CoordinatorResult out) {
    if (stateSync.onStateInitialized(partitions)) {
      updateStateMetadata(
          stateMetadata -> stateMetadata.markInitialized(partitions),
          false,
          error -> {},
          nowMs,
          out);
    }
  }

  /**
   * Called when the share coordinators have deleted the state of partitions; see {@link
   * ShareGroupStateClient}.
   */
  public void onStateDeleted(Set<TopicIdPartition> partitions, long nowMs, CoordinatorResult out) {
    if (stateSync.onStateDeleted(partitions)) {
      updateStateMetadata(
          stateMetadata -> stateMetadata.markDeleted(partitions), false, error -> {}, nowMs, out);
    }
    checkPendingDeletions(nowMs, out);
  }

  /** Starts deleting the share partition state of the deleted topics. */
  @Override
  public void onTopicsDeleted(Set<Uuid> topics, long nowMs, CoordinatorResult out) {
    ShareStatePartitionMetadata metadata = tables.stateMetadata.get();
    if (!metadata.withDeleting(topics::contains).equals(metadata)) {
      updateStateMetadata(
          stateMetadata -> stateMetadata.withDeleting(topics::contains),
          false,
          error -> {},
          nowMs,
          out);
    }
  }

  /**
   * Deletes the share partition state before the group. Otherwise, if that deletion failed, a new
   * group with the same id would inherit the old progress.
   */
  @Override
  public void prepareDeletion(
      CoordinatorResult.CommitCallback callback, long nowMs, CoordinatorResult out) {
    stateSync.awaitDeletion(callback);
    if (!tables.stateMetadata.get().isEmpty()) {
      updateStateMetadata(
          stateMetadata -> stateMetadata.withDeleting(topic -> true),
          true,
          error -> {},
          nowMs,
          out);
    }
    checkPendingDeletions(nowMs, out);
  }

  private interface MetadataUpdate {
    ShareStatePartitionMetadata apply(ShareStatePartitionMetadata before);
  }

  private void updateStateMetadata(
      MetadataUpdate change,
      boolean requireEmpty,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    writeQueue.submit(
        new ShareGroupStatePartitionMetadataUpdater(
            this,
            () -> {
              if (requireEmpty && !isEmpty()) {
                return ErrorCode.NON_EMPTY_GROUP;
              }
              tables.stateMetadata.put(change.apply(tables.stateMetadata.get()));
              return ErrorCode.NONE;
            },
            callback),
        nowMs,
        out);
  }

  /** Returns the initialized partitions by topic id. */
  public Map<Uuid, Set<Integer>> initializedPartitions() {
    Map<Uuid, Set<Integer>> initialized = new TreeMap<>();
    tables
        .stateMetadata
        .get()
        .initialized()
        .forEach((id, topic) -> initialized.put(id, topic.partitions()));
    return initialized;
  }

  /**
   * Bumps the group epoch for an AlterShareGroupOffsets request. The caller reinitializes the share
   * partitions with the new group epoch as their state epoch.
   *
   * @param callback receives {@code NONE} and the epoch, or {@code NON_EMPTY_GROUP}
   */
  public void bumpStateEpoch(
      BiConsumer<ErrorCode, Integer> callback, long nowMs, CoordinatorResult out) {
    updateStateMetadata(
        stateMetadata -> stateMetadata,
        true,
        error -> callback.accept(error, tables.epoch.get().epoch()),
        nowMs,
        out);
  }

  /**
   * Records partitions that were initialized by an AlterShareGroupOffsets request.
   *
   * @param name the topic name
   * @param callback receives {@code NONE} once the change is committed
   */
  public void markInitialized(
      Uuid topicId,
      String name,
      Set<Integer> partitions,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    updateStateMetadata(
        stateMetadata ->
            stateMetadata.with(
                topicId, new ShareStatePartitionMetadata.TopicPartitions(name, partitions)),
        false,
        callback,
        nowMs,
        out);
  }

  /**
   * Removes topics from the share group's metadata for a DeleteShareGroupOffsets request. The
   * caller then deletes the share partition state of these topics.
   *
   * @param callback receives {@code NONE} once the change is committed, or {@code NON_EMPTY_GROUP}
   */
  public void removeTopicMetadata(
      Set<Uuid> topics, Consumer<ErrorCode> callback, long nowMs, CoordinatorResult out) {
    updateStateMetadata(
        stateMetadata -> {
          ShareStatePartitionMetadata remaining = stateMetadata;
          for (Uuid topic : topics) {
            remaining = remaining.without(topic);
          }
          return remaining;
        },
        true,
        callback,
        nowMs,
        out);
  }

  /** Returns the group's description for ShareGroupDescribe. */
  public DescribedShareGroup describe() {
    return DescribedShareGroup.of(tables, stateAsString());
  }

  // ---- Group interface ----

  @Override
  public long heapBytes() {
    return EMPTY_BYTES + writeQueue.fieldBytes();
  }

  @Override
  public long memberBytes() {
    return writeQueue.rowBytes();
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public GroupKind kind() {
    return GroupKind.SHARE;
  }

  @Override
  public String protocolType() {
    return "share";
  }

  @Override
  public String stateAsString() {
    return tables.members.isEmpty() ? "Empty" : "Stable";
  }

  @Override
  public boolean isEmpty() {
    return tables.members.isEmpty();
  }

  /**
   * Returns whether the group must not be deleted automatically. That is the case while a log write
   * is in flight or the group has share partition state. An empty group with such state stays until
   * an admin deletes it.
   */
  @Override
  public boolean hasPendingMembers() {
    return !writeQueue.isIdle() || !tables.stateMetadata.get().isEmpty();
  }

  @Override
  public Set<String> subscribedTopics() {
    return tables.subscribedTopics();
  }

  @Override
  public OffsetRetention retention() {
    // A share group commits no offsets; any that exist are left over from an earlier group of
    // another type.
    return (topic, commitTimeMs) -> commitTimeMs;
  }

  @Override
  public OffsetCommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    return OffsetCommitPartitionValidator.all(ErrorCode.GROUP_ID_NOT_FOUND);
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  // ---- persistence ----

  @Override
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    tables.load(keyVersion, name, value);
  }

  @Override
  public void replace(List<CoordinatorRecord> tombstones) {
    writeQueue.prependToNextWrite(tombstones);
  }

  @Override
  public boolean hasRecords() {
    return !tables.isEmpty();
  }

  @Override
  public void onLoaded(long nowMs, CoordinatorResult out) {
    tables
        .members
        .rows()
        .keySet()
        .forEach(
            memberId ->
                timeouts.renewSession(memberId, nowMs + heartbeatConfig().sessionTimeoutMs()));
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return writeQueue.tombstones(tables.tombstones());
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Math.min(timeouts.wakeAtMs(), nextStateSyncMs());
  }

  /**
   * Returns the time at which the next request to the share coordinator is due. Returns {@link
   * Long#MAX_VALUE} while a log write is in flight; the timer is rescheduled when the write
   * completes.
   */
  private long nextStateSyncMs() {
    return writeQueue.isIdle() ? stateSync.wakeAtMs() : Long.MAX_VALUE;
  }

  @Override
  public void onTime(long nowMs, CoordinatorResult out) {
    List<String> expired = timeouts.pollExpired(nowMs);
    if (!expired.isEmpty() || nextStateSyncMs() <= nowMs) {
      writeQueue.submit(new ShareGroupLeaveOperation(this, expired, null), nowMs, out);
    }
  }

  @Override
  public void close(ErrorCode error, long nowMs, CoordinatorResult out) {
    writeQueue.close(error, out);
    stateSync.completeDeletions(error, nowMs, out);
  }
}
