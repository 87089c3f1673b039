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
 * One group of the classic protocol (JoinGroup, SyncGroup, Heartbeat, LeaveGroup). Owned by its
 * shard's lane.
 *
 * <p>A rebalance has two phases: {@link Rebalance} gathers the members, {@link Syncs} hands out
 * what the leader assigns.
 *
 * <p>Invariants: joins wait only in {@code PREPARING_REBALANCE}, syncs only in {@code
 * COMPLETING_REBALANCE}; the leader is a member; the generation never decreases; {@link #wakeAtMs}
 * is never later than the first thing due.
 */
public final class ClassicGroup implements Group {
  private final Standing group;
  private final Rebalance rebalance;
  private final Joins joins;
  private final Syncs syncs;

  /**
   * @param id the group's name
   * @param memberIdSuffixes unique texts for member ids
   * @param nowMs the time now, milliseconds
   */
  public ClassicGroup(
      String id, GroupSettings settings, Supplier<String> memberIdSuffixes, long nowMs) {
    this.group = new Standing(id, settings.initialRebalanceDelayMs(), nowMs);
    this.rebalance = new Rebalance(group);
    this.joins = new Joins(group, rebalance, settings, memberIdSuffixes);
    this.syncs = new Syncs(group, rebalance);
  }

  /** A group as it was stored; its members have a full session timeout from now. */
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
   * It was restored. If it has more members than may be, everyone must join again, and the last to
   * come are turned away (KIP-389).
   *
   * @param maxMembers {@code group.max.size}
   */
  public void onLoaded(int maxMembers, long nowMs, Effects out) {
    if (group.members.count() > maxMembers) {
      rebalance.start(nowMs, out);
    }
  }

  /**
   * A member joins; it is answered when the join phase ends, or at once when there is nothing to
   * wait for.
   */
  public void join(JoinRequest request, Consumer<JoinResult> answer, long nowMs, Effects out) {
    joins.join(request, answer, nowMs, out);
  }

  /** The size of the protocols that its members offer. */
  public long metadataBytes() {
    return group.members.metadataBytes();
  }

  /** By how much a join would raise {@link #metadataBytes}; a known member replaces its own. */
  public long metadataGrowth(JoinRequest request) {
    String instanceId = request.instanceId();
    Member known =
        instanceId == null
            ? group.members.get(request.memberId())
            : group.members.ofInstance(instanceId);
    return request.metadataBytes() - (known == null ? 0 : Protocol.bytes(known.protocols));
  }

  /** A member asks for its assignment; it is answered when the leader's is stored. */
  public void sync(SyncRequest request, Consumer<SyncResult> answer, long nowMs, Effects out) {
    syncs.sync(request, answer, nowMs, out);
  }

  /** A member is alive. */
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

  /** A member leaves by itself, or an admin removes it (a static one by its instance id alone). */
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

  /** KIP-447. */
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

  /** Everyone must join again, though nothing is wrong with the group. */
  public void rebalance(long nowMs, Effects out) {
    rebalance.start(nowMs, out);
  }

  /** A group as the log has it. */
  public static CoordinatorRecord record(GroupSnapshot stored) {
    return GroupRecords.group(stored);
  }

  /**
   * It comes in place of a group of another kind, whose records go when its own first ones come.
   *
   * @param tombstones of all that the other group may have written
   */
  public void replace(List<CoordinatorRecord> tombstones) {
    group.leftovers = List.copyOf(tombstones);
  }

  /**
   * It was to become a group of another kind, and that could not be written, or so it seems. The
   * log is told that nothing came of it. If that fails, too, everyone must join again: then what
   * they are assigned is not handed out before the log has it, and has the other group no more.
   *
   * @param tombstones of all that the other group may have written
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

  /** What takes out of the log all that may be there of a group of this name. */
  public List<CoordinatorRecord> allTombstones() {
    List<CoordinatorRecord> all = new ArrayList<>(group.leftovers);
    all.add(GroupRecords.deletedGroup(group.id));
    return all;
  }

  /** What takes a group out of the log. */
  public static CoordinatorRecord tombstone(String groupId) {
    return GroupRecords.deletedGroup(groupId);
  }

  // ---- time ----

  @Override
  public long wakeAtMs() {
    return group.wakeAtMs;
  }

  /** Expires members and promised ids, ends phases that took too long. */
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
      removeUnsynced(group.members.owingSync(), nowMs, out); // nobody reads their partitions
    }
    recomputeWake(nowMs);
  }

  private void removeUnsynced(List<Member> unsynced, long nowMs, Effects out) {
    if (unsynced.isEmpty()) {
      group.phase.stop(); // all synced: the leader's assignment is stored, or about to be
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

  /** Whether somebody was given an id and has not joined with it yet. */
  @Override
  public boolean expectsMembers() {
    return !group.promisedIds.isEmpty();
  }

  /** The group with its members, as DescribeGroups shows it while it is stable. */
  public GroupSnapshot describe() {
    return group.snapshot(Map.of());
  }

  /**
   * Of an empty group since it became empty, of topics that a stable group of consumers does not
   * read any more and of a group without members since the commit (KIP-211).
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

  /** Where it stands. */
  public GroupState state() {
    return group.state;
  }

  /** Since when, milliseconds. */
  public long stateSinceMs() {
    return group.stateSinceMs;
  }

  @Override
  public String protocolType() {
    return group.protocolType;
  }

  /** The generation; 0 before the first. */
  public int generation() {
    return group.generation;
  }
}
