package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.CommitPartitionValidator;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.GroupField;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupTable;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A share group (KIP-932). Owned by its shard's lane. */
public final class ShareGroup extends ModernGroup<ShareGroupMember, TopicIdPartition> {
  private static final int FIRST_EPOCH = 1;
  private static final int EMPTY_BYTES = 2000;
  private static final Schema<ShareGroupMember, TopicIdPartition> SCHEMA =
      new Schema<>(
          GroupKind.SHARE,
          FIRST_EPOCH,
          EMPTY_BYTES,
          ShareGroupRecords.MEMBER,
          ShareGroupRecords.TARGET_EPOCH,
          ShareGroupRecords.TARGET,
          ShareGroupRecords.CURRENT);

  final GroupField<GroupEpoch> groupEpoch =
      field(ShareGroupRecords.EPOCH, new GroupEpoch(FIRST_EPOCH, 0));
  final GroupField<ShareStatePartitionMetadata> stateMetadata =
      field(ShareGroupRecords.STATE_METADATA, ShareStatePartitionMetadata.NONE);
  final ShareTargetAssigner targetAssigner = new ShareTargetAssigner(this);
  final ShareGroupConfigAndServices context;

  private final ShareStateRequestSender stateSync;
  private final List<GroupTable<?>> tables =
      List.of(
          currentAssignments, targetAssignments, members, stateMetadata, targetEpoch, groupEpoch);

  /** Creates an empty group. */
  public ShareGroup(String id, ShareGroupConfigAndServices context, ShardHandle shardHandle) {
    super(id, SCHEMA, context.cluster(), shardHandle);
    this.context = context;
    this.stateSync = new ShareStateRequestSender(this, context.stateClient());
  }

  /** Handles a ShareGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      ShareHeartbeatRequest request,
      Consumer<HeartbeatResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (request.epoch() >= 0) {
      // Renew the session now, so that a slow log write cannot expire the member.
      renewSession(request.memberId(), nowMs);
    }
    submit(
        new ShareGroupHeartbeatOperation(this, request),
        HeartbeatResult::forError,
        callback,
        nowMs,
        out);
  }

  MemberHeartbeatConfig heartbeatConfig() {
    return context.heartbeatConfigs().of(id());
  }

  // ---- share partition state ----

  /**
   * Returns whether some partitions cannot be assigned yet because their state is being
   * initialized.
   */
  boolean isInitializing() {
    return !stateMetadata.get().initializing().isEmpty();
  }

  /**
   * Called when the share coordinators have initialized partitions; see {@link
   * ShareGroupStateClient}.
   */
  public void onStateInitialized(
      ShareGroupStateClient.InitResult result, long nowMs, CoordinatorResult out) {
    if (!stateSync.isPending(result.stateEpoch())) {
      return;
    }
    Set<TopicIdPartition> partitions = result.partitions();
    if (result.highestEpoch() > epoch()) {
      initializeAbove(result.highestEpoch(), nowMs, out);
    } else if (stateSync.onStateInitialized(partitions, nowMs)) {
      updateStateMetadata(
          before -> before.markInitialized(partitions), false, error -> {}, nowMs, out);
    }
  }

  /**
   * Replaces state that a deleted group with the same id has left, by moving the group epoch past
   * that state's. This also fences that group's late requests. Deleting the state would not, and a
   * late deletion would take this group's state.
   */
  private void initializeAbove(int staleEpoch, long nowMs, CoordinatorResult out) {
    Change<ErrorCode> change =
        laterMs -> {
          groupEpoch.put(
              new GroupEpoch(Math.max(epoch(), staleEpoch), groupEpoch.get().topicsHash()));
          targetAssigner.onChange();
          stateSync.restartInitialization();
          return () -> ErrorCode.NONE;
        };
    submit(change, GroupException::code, error -> {}, nowMs, out);
  }

  /**
   * Called when the share coordinators have deleted the state of partitions; see {@link
   * ShareGroupStateClient}.
   */
  public void onStateDeleted(Set<TopicIdPartition> partitions, long nowMs, CoordinatorResult out) {
    if (stateSync.onStateDeleted(partitions)) {
      updateStateMetadata(before -> before.markDeleted(partitions), false, error -> {}, nowMs, out);
    }
    checkPendingDeletions(nowMs, out);
  }

  /** Starts deleting the share partition state of the deleted topics. */
  @Override
  public void onTopicsDeleted(Set<Uuid> topics, long nowMs, CoordinatorResult out) {
    ShareStatePartitionMetadata metadata = stateMetadata.get();
    if (!metadata.withDeleting(topics::contains).equals(metadata)) {
      updateStateMetadata(
          before -> before.withDeleting(topics::contains), false, error -> {}, nowMs, out);
    }
  }

  /**
   * Deletes the share partition state before the group. Otherwise, if that deletion failed, a new
   * group with the same id would inherit the old progress.
   */
  @Override
  public void prepareDeletion(
      CoordinatorResult.CommitCallback callback, long nowMs, CoordinatorResult out) {
    stateSync.awaitDeletion(callback, nowMs);
    if (!stateMetadata.get().isEmpty()) {
      updateStateMetadata(
          before -> before.withDeleting(topic -> true), true, error -> {}, nowMs, out);
    }
    checkPendingDeletions(nowMs, out);
  }

  private void checkPendingDeletions(long nowMs, CoordinatorResult out) {
    if (writeQueue.isIdle()) {
      stateSync.checkPendingDeletions(nowMs, out);
    }
  }

  /**
   * Updates the record of which partitions have state in the share coordinator.
   *
   * @param callback receives {@code NONE} once the log write is committed, or an error
   */
  private void updateStateMetadata(
      UnaryOperator<ShareStatePartitionMetadata> update,
      boolean requireEmpty,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    Change<ErrorCode> change =
        laterMs -> {
          if (requireEmpty && !isEmpty()) {
            return () -> ErrorCode.NON_EMPTY_GROUP;
          }
          stateMetadata.put(update.apply(stateMetadata.get()));
          targetAssigner.onChange();
          return () -> ErrorCode.NONE;
        };
    submit(change, GroupException::code, callback, nowMs, out);
  }

  /** Returns the initialized partitions by topic id. */
  public Map<Uuid, Set<Integer>> initializedPartitions() {
    Map<Uuid, Set<Integer>> initialized = new TreeMap<>();
    stateMetadata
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
        before -> before, true, error -> callback.accept(error, epoch()), nowMs, out);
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
        before ->
            before.with(topicId, new ShareStatePartitionMetadata.TopicPartitions(name, partitions)),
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
        before -> {
          ShareStatePartitionMetadata remaining = before;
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

  // ---- ModernGroup ----

  @Override
  public int epoch() {
    return groupEpoch.get().epoch();
  }

  /**
   * Bumps the group epoch. A group that is created again continues the epochs of the deleted one,
   * whose late initialization would otherwise reset its progress.
   */
  void bumpEpoch(long topicsHash) {
    groupEpoch.put(new GroupEpoch(Math.max(epoch(), shardHandle.retiredEpoch()) + 1, topicsHash));
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    shardHandle.retireEpoch(epoch());
    return super.tombstones();
  }

  @Override
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    if (value == null && keyVersion == ShareGroupRecords.EPOCH.keyVersion()) {
      shardHandle.retireEpoch(epoch());
    }
    super.load(keyVersion, name, value);
  }

  @Override
  protected List<GroupTable<?>> tables() {
    return tables;
  }

  @Override
  protected void updateTargetAssignment(long nowMs) {
    targetAssigner.update(nowMs);
  }

  @Override
  protected String assignorName() {
    return "simple";
  }

  @Override
  protected int sessionTimeoutMs(ShareGroupMember member) {
    return heartbeatConfig().sessionTimeoutMs();
  }

  @Override
  protected void onMemberRemoved(String memberId, long nowMs) {
    targetAssigner.onChange();
  }

  @Override
  protected void onRollback() {
    targetAssigner.onRollback();
    stateSync.dropUnusedEpoch();
  }

  @Override
  protected void onIdle(long nowMs, CoordinatorResult out) {
    stateSync.dropUnusedEpoch();
    stateSync.checkPendingDeletions(nowMs, out);
  }

  @Override
  protected void onReplied(long nowMs, CoordinatorResult responses) {
    stateSync.sendPendingRequests(nowMs, responses);
  }

  @Override
  public String stateAsString() {
    return isEmpty() ? "Empty" : "Stable";
  }

  /**
   * Returns whether the group must not be deleted automatically. That is the case while a log write
   * is in flight or the group has share partition state. An empty group with such state stays until
   * an admin deletes it.
   */
  @Override
  public boolean hasPendingMembers() {
    return !writeQueue.isIdle() || !stateMetadata.get().isEmpty();
  }

  @Override
  public Set<String> subscribedTopics() {
    Set<String> topics = new TreeSet<>();
    members.rows().values().forEach(member -> topics.addAll(member.topics()));
    return topics;
  }

  @Override
  public OffsetRetention retention() {
    // A share group commits no offsets; any that exist are left over from an earlier group of
    // another type.
    return (topic, commitTimeMs) -> commitTimeMs;
  }

  @Override
  public CommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    return CommitPartitionValidator.all(ErrorCode.GROUP_ID_NOT_FOUND);
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    // As for an unknown group, so that tools can fetch the offsets of every listed group.
    return ErrorCode.NONE;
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
      expire(expired, nowMs, out);
    }
  }

  @Override
  public void close(ErrorCode error, long nowMs, CoordinatorResult out) {
    super.close(error, nowMs, out);
    stateSync.completeDeletions(error, nowMs, out);
  }
}
