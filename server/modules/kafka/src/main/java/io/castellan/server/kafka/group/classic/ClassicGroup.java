package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.CommitPartitionValidator;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A group that uses the classic protocol (JoinGroup, SyncGroup, Heartbeat, LeaveGroup). Owned by
 * its shard's lane.
 *
 * <p>A rebalance has two phases: {@link ClassicRebalanceJoinPhase} collects the members, and {@link
 * ClassicSyncGroupProcessor} distributes the leader's assignment.
 *
 * <p>Invariants: joins wait only in {@code PREPARING_REBALANCE}, syncs only in {@code
 * COMPLETING_REBALANCE}; the leader is a member; the generation never decreases; {@link #wakeAtMs}
 * is never later than the earliest deadline.
 */
public final class ClassicGroup implements Group {
  /** The heap that a group without members and offsets holds, with its entry in the shard. */
  public static final int EMPTY_BYTES = 1000;

  /** See {@link HeapSize#ofListedName}, which takes too long for every offset commit. */
  private static final int NAME_CHAR_BYTES = 4;

  private static final int TOMBSTONE_BYTES = 100;

  private final ClassicGroupMetadata group;
  private final ClassicRebalanceJoinPhase rebalance;
  private final ClassicJoinGroupProcessor joinProcessor;
  private final ClassicSyncGroupProcessor syncProcessor;

  /**
   * Creates an empty group.
   *
   * @param memberIdSuffixes supplies unique suffixes for new member ids
   */
  public ClassicGroup(
      String id, GroupCoordinatorOptions options, Supplier<String> memberIdSuffixes, long nowMs) {
    this.group = new ClassicGroupMetadata(id, options.initialRebalanceDelayMs(), nowMs);
    this.rebalance = new ClassicRebalanceJoinPhase(group);
    this.joinProcessor = new ClassicJoinGroupProcessor(group, rebalance, options, memberIdSuffixes);
    this.syncProcessor = new ClassicSyncGroupProcessor(group, rebalance);
  }

  /** Restores a group from its stored metadata. Each member starts a full session timeout. */
  public static ClassicGroup restore(
      PersistedClassicGroup stored,
      GroupCoordinatorOptions options,
      Supplier<String> memberIdSuffixes,
      long nowMs) {
    ClassicGroup restored = new ClassicGroup(stored.groupId(), options, memberIdSuffixes, nowMs);
    ClassicGroupMetadata group = restored.group;
    group.generation = stored.generation();
    group.protocolType = stored.protocolType();
    group.protocolName = stored.protocolName();
    group.leaderId = stored.leaderId();
    for (PersistedClassicGroup.StoredMember storedMember : stored.members()) {
      ClassicGroupMember member =
          new ClassicGroupMember(storedMember, stored.protocolName(), nowMs);
      group.members.add(member);
      group.assignmentBytes += member.assignment.size();
      group.scheduleTimer(member.deadlineMs);
    }
    group.state = stored.members().isEmpty() ? ClassicGroupState.EMPTY : ClassicGroupState.STABLE;
    group.stateSinceMs = stored.stateTimestampMs() < 0 ? nowMs : stored.stateTimestampMs();
    return restored;
  }

  /**
   * Called after the group is restored. Triggers a rebalance if the group exceeds its maximum size,
   * which rejects the last members to rejoin (KIP-389).
   *
   * @param maxMembers {@code group.max.size}
   */
  public void onLoaded(int maxMembers, long nowMs, CoordinatorResult out) {
    if (group.members.count() > maxMembers) {
      rebalance.start(nowMs, out);
    }
  }

  /**
   * Handles a JoinGroup request. Responds when the join phase completes, or immediately if no
   * rebalance is needed.
   */
  public void join(
      ClassicJoinGroupRequest request,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    joinProcessor.join(request, callback, nowMs, out);
  }

  /** Returns the total size of the members' protocol metadata. */
  public long metadataBytes() {
    return group.members.metadataBytes();
  }

  /**
   * Returns how much a join would increase {@link #metadataBytes}. For a member that rejoins, this
   * is the difference between its new and its old metadata.
   */
  public long metadataGrowth(ClassicJoinGroupRequest request) {
    ClassicGroupMember existing = existingMember(request);
    return request.metadataBytes()
        - (existing == null ? 0 : JoinGroupProtocol.bytes(existing.protocols));
  }

  private @Nullable ClassicGroupMember existingMember(ClassicJoinGroupRequest request) {
    String instanceId = request.instanceId();
    return instanceId == null
        ? group.members.get(request.memberId())
        : group.members.getByInstanceId(instanceId);
  }

  /** Returns how much a join would increase {@link #memberBytes}. */
  public long memberGrowth(ClassicJoinGroupRequest request) {
    ClassicGroupMember existing = existingMember(request);
    long bytes =
        ClassicGroupMember.heapBytes(request.instanceId(), request.clientId(), request.protocols());
    return existing == null
        ? bytes + HeapSize.ofListedName(request.protocolType())
        : bytes - existing.heapBytes();
  }

  /**
   * Returns how much the assignments of a SyncGroup request would increase {@link #memberBytes}.
   */
  public long memberGrowth(ClassicSyncGroupRequest request) {
    return group.state == ClassicGroupState.COMPLETING_REBALANCE
        ? request.assignmentBytes() - group.assignmentBytes
        : 0;
  }

  @Override
  public long heapBytes() {
    long nameChars =
        (long) length(group.protocolName) + length(group.leaderId) + group.protocolType.length();
    return EMPTY_BYTES
        + NAME_CHAR_BYTES * nameChars
        + (long) group.pendingTombstones.size() * (TOMBSTONE_BYTES + group.id.length());
  }

  private static int length(@Nullable String text) {
    return text == null ? 0 : text.length();
  }

  @Override
  public long memberBytes() {
    return group.pendingMemberIds.heapBytes()
        + (group.members.isEmpty() ? 0 : group.members.heapBytes() + group.assignmentBytes);
  }

  /** Handles a SyncGroup request. Responds once the leader's assignment is stored. */
  public void sync(
      ClassicSyncGroupRequest request,
      Consumer<ClassicSyncGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    syncProcessor.sync(request, callback, nowMs, out);
  }

  /** Handles a Heartbeat request. */
  public ErrorCode heartbeat(
      String memberId, @Nullable String instanceId, int memberGeneration, long nowMs) {
    ErrorCode validationError = group.validateMember(memberId, instanceId);
    ClassicGroupMember member = group.members.get(memberId);
    if (validationError != ErrorCode.NONE || member == null) {
      return validationError;
    }
    if (memberGeneration != group.generation) {
      return ErrorCode.ILLEGAL_GENERATION;
    }
    member.renewSession(nowMs);
    return group.state == ClassicGroupState.PREPARING_REBALANCE
        ? ErrorCode.REBALANCE_IN_PROGRESS
        : ErrorCode.NONE;
  }

  /**
   * Removes a member that leaves or that an admin removes. An admin can identify a static member by
   * its instance id alone.
   */
  public ErrorCode leave(
      String memberId, @Nullable String instanceId, long nowMs, CoordinatorResult out) {
    if (group.state == ClassicGroupState.DEAD) {
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    }
    if (instanceId == null && group.pendingMemberIds.remove(memberId)) {
      if (group.state == ClassicGroupState.PREPARING_REBALANCE) {
        rebalance.maybeCompleteJoin(nowMs, out);
      }
      return ErrorCode.NONE;
    }
    ClassicGroupMember member =
        instanceId == null
            ? group.members.get(memberId)
            : group.members.getByInstanceId(instanceId);
    if (member == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (instanceId != null && !memberId.isEmpty() && !memberId.equals(member.id)) {
      return ErrorCode.FENCED_INSTANCE_ID;
    }
    rebalance.removeMember(member, nowMs, out);
    return ErrorCode.NONE;
  }

  @Override
  public CommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    return CommitPartitionValidator.all(
        committer.inTransaction()
            ? validateTransactionalCommit(committer)
            : validateNonTransactionalCommit(committer, nowMs));
  }

  private ErrorCode validateNonTransactionalCommit(OffsetCommitterIdentity committer, long nowMs) {
    if (group.state == ClassicGroupState.DEAD) {
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    }
    if (committer.generation() < 0 && group.state == ClassicGroupState.EMPTY) {
      return ErrorCode.NONE;
    }
    ErrorCode validationError = group.validateMember(committer.memberId(), committer.instanceId());
    ClassicGroupMember member = group.members.get(committer.memberId());
    if (validationError != ErrorCode.NONE || member == null) {
      return validationError;
    }
    if (committer.generation() != group.generation) {
      return ErrorCode.ILLEGAL_GENERATION;
    }
    member.renewSession(nowMs);
    return group.state == ClassicGroupState.COMPLETING_REBALANCE
        ? ErrorCode.REBALANCE_IN_PROGRESS
        : ErrorCode.NONE;
  }

  /** Validates the member and generation of a transactional offset commit (KIP-447). */
  private ErrorCode validateTransactionalCommit(OffsetCommitterIdentity committer) {
    if (committer.generation() < 0 && group.state == ClassicGroupState.EMPTY) {
      return ErrorCode.NONE;
    }
    ErrorCode validationError = group.validateMember(committer.memberId(), committer.instanceId());
    if (validationError != ErrorCode.NONE) {
      return validationError;
    }
    return committer.generation() == group.generation
        ? ErrorCode.NONE
        : ErrorCode.ILLEGAL_GENERATION;
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    return ErrorCode.NONE;
  }

  /** Forces a rebalance. */
  public void rebalance(long nowMs, CoordinatorResult out) {
    rebalance.start(nowMs, out);
  }

  /** Returns the log record for a group snapshot. */
  public static CoordinatorRecord record(PersistedClassicGroup stored) {
    return ClassicGroupRecordSerde.groupRecord(stored);
  }

  /**
   * Marks this group as replacing a group of another type. The first log write of this group also
   * deletes the replaced group.
   *
   * @param tombstones the tombstones for all records that the replaced group may have written
   */
  public void replace(List<CoordinatorRecord> tombstones) {
    group.pendingTombstones = List.copyOf(tombstones);
  }

  /**
   * Resumes this classic group after a failed upgrade to a consumer group.
   *
   * <p>The failed log write may have left consumer group records in the log. To repair the log,
   * this method writes tombstones for those records and stores the classic group again. If the
   * repair also fails, a rebalance starts, so that no assignment is distributed until the log is
   * repaired.
   *
   * @param tombstones the tombstones for all records that the consumer group may have written
   */
  public void resumeAfterFailedUpgrade(List<CoordinatorRecord> tombstones, CoordinatorResult out) {
    replace(tombstones);
    int generationAtWrite = group.generation;
    group.store(
        Map.of(),
        (error, nowMs, next) -> {
          if (error != ErrorCode.NONE
              && group.state == ClassicGroupState.STABLE
              && group.generation == generationAtWrite) {
            rebalance.start(nowMs, next);
          }
        },
        out);
  }

  /** Returns tombstones for all records that may exist under this group id. */
  public List<CoordinatorRecord> allTombstones() {
    List<CoordinatorRecord> all = new ArrayList<>(group.pendingTombstones);
    all.add(ClassicGroupRecordSerde.groupTombstone(group.id));
    return all;
  }

  /** Returns the tombstone for a classic group record. */
  public static CoordinatorRecord tombstone(String groupId) {
    return ClassicGroupRecordSerde.groupTombstone(groupId);
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return group.wakeAtMs;
  }

  /** Expires members and pending member ids, and ends rebalance phases that have timed out. */
  @Override
  public void onTime(long nowMs, CoordinatorResult out) {
    group.pendingMemberIds.expire(nowMs);
    for (ClassicGroupMember member : group.members.copy()) {
      if (member.deadlineMs <= nowMs
          && !member.isAwaitingResponse()
          && group.members.get(member.id) == member) {
        rebalance.removeMember(member, nowMs, out);
      }
    }
    if (group.state == ClassicGroupState.PREPARING_REBALANCE) {
      rebalance.maybeCompleteJoin(nowMs, out);
    }
    if (group.state == ClassicGroupState.PREPARING_REBALANCE
        && group.rebalanceTimer.isExpired(nowMs)
        && !group.rebalanceTimer.tryExtend(nowMs)) {
      rebalance.completeJoin(nowMs, out);
    }
    if (group.state == ClassicGroupState.COMPLETING_REBALANCE
        && group.rebalanceTimer.isExpired(nowMs)) {
      removeUnsynced(group.members.unsynced(), nowMs, out);
    }
    if (group.state == ClassicGroupState.STABLE && group.rebalanceTimer.isExpired(nowMs)) {
      // Remove the members that never sent SyncGroup, because nobody consumes their partitions.
      removeUnsynced(group.members.withPendingSync(), nowMs, out);
    }
    recomputeNextDeadline(nowMs);
  }

  private void removeUnsynced(
      List<ClassicGroupMember> unsynced, long nowMs, CoordinatorResult out) {
    if (unsynced.isEmpty()) {
      // Every member has sent SyncGroup, and the leader's assignment is stored or being stored, so
      // the rebalance timeout is no longer needed.
      group.rebalanceTimer.cancel();
      return;
    }
    for (ClassicGroupMember member : unsynced) {
      rebalance.removeMember(member, nowMs, out);
    }
  }

  private void recomputeNextDeadline(long nowMs) {
    group.wakeAtMs = group.pendingMemberIds.nextExpiryMs();
    for (ClassicGroupMember member : group.members.all()) {
      group.scheduleTimer(
          member.isAwaitingResponse() ? nowMs + member.sessionTimeoutMs : member.deadlineMs);
    }
    if (group.state != ClassicGroupState.EMPTY && group.state != ClassicGroupState.DEAD) {
      group.scheduleTimer(group.rebalanceTimer.deadlineMs());
    }
  }

  @Override
  public void close(ErrorCode error, long nowMs, CoordinatorResult out) {
    for (ClassicGroupMember member : group.members.all()) {
      group.members.failPendingRequests(member, error, out);
    }
    group.transitionTo(ClassicGroupState.DEAD, nowMs);
  }

  /** Returns whether a client has been given a member id and has not yet joined with it. */
  @Override
  public boolean hasPendingMembers() {
    return !group.pendingMemberIds.isEmpty();
  }

  /**
   * Returns a snapshot of the group and its members, with the details that DescribeGroups reports
   * for a group in the Stable state.
   */
  public PersistedClassicGroup describe() {
    return group.snapshot(Map.of());
  }

  /**
   * Returns the rule for when offset retention starts (KIP-211). For an empty group, it starts when
   * the group became empty. It starts at the commit time for standalone consumers, and for topics
   * that a stable group no longer subscribes to.
   */
  @Override
  public OffsetRetention retention() {
    if (group.protocolType.isEmpty()) {
      return (topic, commitTimeMs) -> commitTimeMs;
    }
    if (group.state == ClassicGroupState.EMPTY) {
      return (topic, commitTimeMs) -> Math.max(group.stateSinceMs, commitTimeMs);
    }
    Set<String> subscribed = group.state == ClassicGroupState.STABLE ? subscribedTopics() : null;
    return (topic, commitTimeMs) ->
        subscribed != null && !subscribed.contains(topic) ? commitTimeMs : -1;
  }

  @Override
  public @Nullable Set<String> subscribedTopics() {
    return ClassicSubscriptionParser.topicsOf(describe());
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return group.generation > 0 || !group.pendingTombstones.isEmpty() ? allTombstones() : List.of();
  }

  @Override
  public GroupKind kind() {
    return GroupKind.CLASSIC;
  }

  @Override
  public String stateAsString() {
    return group.state.text();
  }

  @Override
  public boolean isEmpty() {
    return group.state == ClassicGroupState.EMPTY;
  }

  @Override
  public String id() {
    return group.id;
  }

  /** Returns the current group state. */
  public ClassicGroupState state() {
    return group.state;
  }

  @Override
  public String protocolType() {
    return group.protocolType;
  }

  /** Returns the generation id; 0 before the first rebalance. */
  public int generation() {
    return group.generation;
  }
}
