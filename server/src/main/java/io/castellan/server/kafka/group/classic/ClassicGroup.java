package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.CommitCheck;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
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
 * <p>A rebalance has two phases: {@link Rebalance} collects the members, and {@link Syncs}
 * distributes the leader's assignment.
 *
 * <p>Invariants: joins wait only in {@code PREPARING_REBALANCE}, syncs only in {@code
 * COMPLETING_REBALANCE}; the leader is a member; the generation never decreases; {@link #wakeAtMs}
 * is never later than the earliest deadline.
 */
public final class ClassicGroup implements Group {
  private final Standing group;
  private final Rebalance rebalance;
  private final Joins joins;
  private final Syncs syncs;

  /**
   * Creates an empty group.
   *
   * @param memberIdSuffixes supplies unique suffixes for new member ids
   */
  public ClassicGroup(
      String id, GroupSettings settings, Supplier<String> memberIdSuffixes, long nowMs) {
    this.group = new Standing(id, settings.initialRebalanceDelayMs(), nowMs);
    this.rebalance = new Rebalance(group);
    this.joins = new Joins(group, rebalance, settings, memberIdSuffixes);
    this.syncs = new Syncs(group, rebalance);
  }

  /** Restores a group from its stored metadata. Each member starts a full session timeout. */
  public static ClassicGroup restore(
      GroupSnapshot stored, GroupSettings settings, Supplier<String> memberIdSuffixes, long nowMs) {
    ClassicGroup restored = new ClassicGroup(stored.groupId(), settings, memberIdSuffixes, nowMs);
    Standing group = restored.group;
    group.generation = stored.generation();
    group.protocolType = stored.protocolType();
    group.protocolName = stored.protocolName();
    group.leaderId = stored.leaderId();
    for (GroupSnapshot.StoredMember storedMember : stored.members()) {
      Member member = new Member(storedMember, stored.protocolName(), nowMs);
      group.members.add(member);
      group.wakeBy(member.deadlineMs);
    }
    group.state = stored.members().isEmpty() ? GroupState.EMPTY : GroupState.STABLE;
    group.stateSinceMs = stored.stateTimestampMs() < 0 ? nowMs : stored.stateTimestampMs();
    return restored;
  }

  /**
   * Called after the group is restored. Triggers a rebalance if the group exceeds its maximum size,
   * which rejects the last members to rejoin (KIP-389).
   *
   * @param maxMembers {@code group.max.size}
   */
  public void onLoaded(int maxMembers, long nowMs, Effects out) {
    if (group.members.count() > maxMembers) {
      rebalance.start(nowMs, out);
    }
  }

  /**
   * Handles a JoinGroup request. Responds when the join phase completes, or immediately if no
   * rebalance is needed.
   */
  public void join(JoinRequest request, Consumer<JoinResult> answer, long nowMs, Effects out) {
    joins.join(request, answer, nowMs, out);
  }

  /** Returns the total size of the members' protocol metadata. */
  public long metadataBytes() {
    return group.members.metadataBytes();
  }

  /**
   * Returns how much a join would increase {@link #metadataBytes}. An existing member replaces its
   * own metadata.
   */
  public long metadataGrowth(JoinRequest request) {
    String instanceId = request.instanceId();
    Member known =
        instanceId == null
            ? group.members.get(request.memberId())
            : group.members.ofInstance(instanceId);
    return request.metadataBytes() - (known == null ? 0 : Protocol.bytes(known.protocols));
  }

  /** Handles a SyncGroup request. Responds once the leader's assignment is stored. */
  public void sync(SyncRequest request, Consumer<SyncResult> answer, long nowMs, Effects out) {
    syncs.sync(request, answer, nowMs, out);
  }

  /** Handles a Heartbeat request. */
  public ErrorCode heartbeat(
      String memberId, @Nullable String instanceId, int memberGeneration, long nowMs) {
    ErrorCode wrong = group.checkMember(memberId, instanceId);
    Member member = group.members.get(memberId);
    if (wrong != ErrorCode.NONE || member == null) {
      return wrong;
    }
    if (memberGeneration != group.generation) {
      return ErrorCode.ILLEGAL_GENERATION;
    }
    member.heardOf(nowMs);
    return group.state == GroupState.PREPARING_REBALANCE
        ? ErrorCode.REBALANCE_IN_PROGRESS
        : ErrorCode.NONE;
  }

  /**
   * Removes a member that leaves or that an admin removes. An admin can identify a static member by
   * its instance id alone.
   */
  public ErrorCode leave(String memberId, @Nullable String instanceId, long nowMs, Effects out) {
    if (group.state == GroupState.DEAD) {
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    }
    if (instanceId == null && group.promisedIds.remove(memberId)) {
      if (group.state == GroupState.PREPARING_REBALANCE) {
        rebalance.endJoinsIfComplete(nowMs, out);
      }
      return ErrorCode.NONE;
    }
    Member member =
        instanceId == null ? group.members.get(memberId) : group.members.ofInstance(instanceId);
    if (member == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (instanceId != null && !memberId.isEmpty() && !memberId.equals(member.id)) {
      return ErrorCode.FENCED_INSTANCE_ID;
    }
    rebalance.goOnWithout(member, nowMs, out);
    return ErrorCode.NONE;
  }

  @Override
  public CommitCheck checkCommit(Committer by, long nowMs) {
    return CommitCheck.all(by.inTransaction() ? checkInTransaction(by) : checkNow(by, nowMs));
  }

  private ErrorCode checkNow(Committer by, long nowMs) {
    if (group.state == GroupState.DEAD) {
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    }
    if (by.generation() < 0 && group.state == GroupState.EMPTY) {
      return ErrorCode.NONE;
    }
    ErrorCode wrong = group.checkMember(by.memberId(), by.instanceId());
    Member member = group.members.get(by.memberId());
    if (wrong != ErrorCode.NONE || member == null) {
      return wrong;
    }
    if (by.generation() != group.generation) {
      return ErrorCode.ILLEGAL_GENERATION;
    }
    member.heardOf(nowMs);
    return group.state == GroupState.COMPLETING_REBALANCE
        ? ErrorCode.REBALANCE_IN_PROGRESS
        : ErrorCode.NONE;
  }

  /** Validates the member and generation of a transactional offset commit (KIP-447). */
  private ErrorCode checkInTransaction(Committer by) {
    if (by.generation() < 0 && group.state == GroupState.EMPTY) {
      return ErrorCode.NONE;
    }
    ErrorCode wrong = group.checkMember(by.memberId(), by.instanceId());
    if (wrong != ErrorCode.NONE) {
      return wrong;
    }
    return by.generation() == group.generation ? ErrorCode.NONE : ErrorCode.ILLEGAL_GENERATION;
  }

  @Override
  public ErrorCode checkFetch(@Nullable String memberId, int memberEpoch) {
    return ErrorCode.NONE;
  }

  /** Forces a rebalance. */
  public void rebalance(long nowMs, Effects out) {
    rebalance.start(nowMs, out);
  }

  /** Returns the log record for a group snapshot. */
  public static CoordinatorRecord record(GroupSnapshot stored) {
    return GroupRecords.group(stored);
  }

  /**
   * Marks this group as the replacement for a group of another type, which is deleted by this
   * group's first write.
   *
   * @param tombstones the tombstones for all records that the other group may have written
   */
  public void replace(List<CoordinatorRecord> tombstones) {
    group.leftovers = List.copyOf(tombstones);
  }

  /**
   * Continues as a classic group after the write of an upgrade failed, possibly leaving records in
   * the log. Rewrites the classic group together with tombstones for those records. If that also
   * fails, triggers a rebalance, so that no assignment is distributed until the log is repaired.
   *
   * @param tombstones the tombstones for all records that the other group may have written
   */
  public void goOn(List<CoordinatorRecord> tombstones, Effects out) {
    replace(tombstones);
    int restored = group.generation;
    group.store(
        Map.of(),
        (error, nowMs, next) -> {
          if (error != ErrorCode.NONE
              && group.state == GroupState.STABLE
              && group.generation == restored) {
            rebalance.start(nowMs, next);
          }
        },
        out);
  }

  /** Returns tombstones for all records that may exist under this group id. */
  public List<CoordinatorRecord> allTombstones() {
    List<CoordinatorRecord> all = new ArrayList<>(group.leftovers);
    all.add(GroupRecords.deletedGroup(group.id));
    return all;
  }

  /** Returns the tombstone for a classic group record. */
  public static CoordinatorRecord tombstone(String groupId) {
    return GroupRecords.deletedGroup(groupId);
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return group.wakeAtMs;
  }

  /** Expires members and pending member ids, and ends rebalance phases that have timed out. */
  @Override
  public void onTime(long nowMs, Effects out) {
    group.promisedIds.expire(nowMs);
    for (Member member : group.members.copy()) {
      if (member.deadlineMs <= nowMs
          && !member.isWaiting()
          && group.members.get(member.id) == member) {
        rebalance.goOnWithout(member, nowMs, out);
      }
    }
    if (group.state == GroupState.PREPARING_REBALANCE) {
      rebalance.endJoinsIfComplete(nowMs, out);
    }
    if (group.state == GroupState.PREPARING_REBALANCE
        && group.phase.isOver(nowMs)
        && !group.phase.extend(nowMs)) {
      rebalance.endJoins(nowMs, out);
    }
    if (group.state == GroupState.COMPLETING_REBALANCE && group.phase.isOver(nowMs)) {
      removeUnsynced(group.members.unsynced(), nowMs, out);
    }
    if (group.state == GroupState.STABLE && group.phase.isOver(nowMs)) {
      // their partitions are not being consumed
      removeUnsynced(group.members.owingSync(), nowMs, out);
    }
    recomputeWake(nowMs);
  }

  private void removeUnsynced(List<Member> unsynced, long nowMs, Effects out) {
    if (unsynced.isEmpty()) {
      // all members synced; the leader's assignment is stored or being stored
      group.phase.stop();
      return;
    }
    for (Member member : unsynced) {
      rebalance.goOnWithout(member, nowMs, out);
    }
  }

  private void recomputeWake(long nowMs) {
    group.wakeAtMs = group.promisedIds.nextLapseMs();
    for (Member member : group.members.all()) {
      group.wakeBy(member.isWaiting() ? nowMs + member.sessionTimeoutMs : member.deadlineMs);
    }
    if (group.state != GroupState.EMPTY && group.state != GroupState.DEAD) {
      group.wakeBy(group.phase.endsMs());
    }
  }

  @Override
  public void abandon(ErrorCode error, long nowMs, Effects out) {
    for (Member member : group.members.all()) {
      group.members.dismiss(member, error, out);
    }
    group.enter(GroupState.DEAD, nowMs);
  }

  /** Returns whether a client has been given a member id and has not yet joined with it. */
  @Override
  public boolean expectsMembers() {
    return !group.promisedIds.isEmpty();
  }

  /** Returns the group and its members, as DescribeGroups reports a stable group. */
  public GroupSnapshot describe() {
    return group.snapshot(Map.of());
  }

  /**
   * Returns the retention rule of KIP-211. For an empty group, retention starts when it became
   * empty. For standalone consumers, and for topics that a stable consumer group no longer
   * subscribes to, it starts at the commit.
   */
  @Override
  public Retention retention() {
    if (group.protocolType.isEmpty()) {
      return (topic, commitTimeMs) -> commitTimeMs;
    }
    if (group.state == GroupState.EMPTY) {
      return (topic, commitTimeMs) -> Math.max(group.stateSinceMs, commitTimeMs);
    }
    Set<String> subscribed = group.state == GroupState.STABLE ? subscribedTopics() : null;
    return (topic, commitTimeMs) ->
        subscribed != null && !subscribed.contains(topic) ? commitTimeMs : -1;
  }

  @Override
  public @Nullable Set<String> subscribedTopics() {
    return Subscriptions.topicsOf(describe());
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return group.generation > 0 || !group.leftovers.isEmpty() ? allTombstones() : List.of();
  }

  @Override
  public GroupKind kind() {
    return GroupKind.CLASSIC;
  }

  @Override
  public String stateText() {
    return group.state.text();
  }

  @Override
  public boolean isEmpty() {
    return group.state == GroupState.EMPTY;
  }

  @Override
  public String id() {
    return group.id;
  }

  /** Returns the current group state. */
  public GroupState state() {
    return group.state;
  }

  /** Returns the time at which the group entered its current state. */
  public long stateSinceMs() {
    return group.stateSinceMs;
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
