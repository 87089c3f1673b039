package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The join phase of a classic rebalance. Joins wait until all known members have joined or the
 * rebalance timeout expires. Then the generation is incremented, a protocol that all members
 * support is selected, and the responses are sent; the leader's includes all members' metadata. A
 * previously empty group waits for the initial delay, so that consumers that start together
 * rebalance only once. Owned by its group.
 */
final class ClassicRebalanceJoinPhase {
  /**
   * The minimum wait for static members to rejoin, because clients may set a rebalance timeout of
   * 0.
   */
  private static final int MIN_WAIT_MS = 100;

  private final ClassicGroupMetadata group;

  ClassicRebalanceJoinPhase(ClassicGroupMetadata group) {
    this.group = group;
  }

  /**
   * Starts a rebalance. If the group is already in PreparingRebalance, only checks whether the join
   * phase can complete.
   */
  void start(long nowMs, CoordinatorResult out) {
    if (group.state == ClassicGroupState.PREPARING_REBALANCE) {
      maybeCompleteJoin(nowMs, out);
      return;
    }
    if (group.state == ClassicGroupState.COMPLETING_REBALANCE) {
      group.failPendingSyncs(ErrorCode.REBALANCE_IN_PROGRESS, nowMs, out);
    }
    if (group.state == ClassicGroupState.EMPTY) {
      group.rebalanceTimer.startInitialDelay(nowMs, group.members.longestRebalanceTimeoutMs());
    } else {
      group.rebalanceTimer.start(nowMs, group.members.longestRebalanceTimeoutMs());
    }
    group.scheduleTimer(group.rebalanceTimer.deadlineMs());
    group.transitionTo(ClassicGroupState.PREPARING_REBALANCE, nowMs);
    maybeCompleteJoin(nowMs, out);
  }

  /** Removes a member, fails its waiting requests and rebalances the group. */
  void removeMember(ClassicGroupMember member, long nowMs, CoordinatorResult out) {
    group.members.failPendingRequests(member, ErrorCode.UNKNOWN_MEMBER_ID, out);
    group.members.remove(member);
    if (member.id.equals(group.leaderId)) {
      ClassicGroupMember next = group.members.first();
      group.leaderId = next == null ? null : next.id;
    }
    switch (group.state) {
      case STABLE, COMPLETING_REBALANCE -> start(nowMs, out);
      case PREPARING_REBALANCE -> maybeCompleteJoin(nowMs, out);
      case EMPTY, DEAD -> {}
    }
  }

  /** Completes the join phase if all members have joined. */
  void maybeCompleteJoin(long nowMs, CoordinatorResult out) {
    if (!group.rebalanceTimer.isInInitialDelay()
        && group.pendingMemberIds.isEmpty()
        && group.members.allJoined()) {
      completeJoin(nowMs, out);
    }
  }

  /**
   * Completes the join phase and sends the JoinGroup responses. Removes dynamic members that did
   * not rejoin.
   */
  void completeJoin(long nowMs, CoordinatorResult out) {
    for (ClassicGroupMember member : group.members.copy()) {
      if (member.awaitingJoin == null && !member.isStatic()) {
        group.members.remove(member);
      }
    }
    ClassicGroupMember leader = group.members.joinedLeader(group.leaderId);
    if (leader == null && !group.members.isEmpty()) {
      // Only static members remain and none has rejoined, so keep waiting.
      group.rebalanceTimer.start(
          nowMs, Math.max(MIN_WAIT_MS, group.members.longestRebalanceTimeoutMs()));
      group.scheduleTimer(group.rebalanceTimer.deadlineMs());
      return;
    }
    group.generation++;
    if (group.members.isEmpty()) {
      group.protocolName = null;
      group.leaderId = null;
      group.transitionTo(ClassicGroupState.EMPTY, nowMs);
      group.store(Map.of(), (error, laterMs, next) -> {}, out);
      return;
    }
    group.leaderId = leader == null ? null : leader.id;
    group.protocolName = group.members.selectProtocol();
    group.rebalanceTimer.start(nowMs, group.members.longestRebalanceTimeoutMs());
    group.scheduleTimer(group.rebalanceTimer.deadlineMs());
    group.transitionTo(ClassicGroupState.COMPLETING_REBALANCE, nowMs);
    for (ClassicGroupMember member : group.members.all()) {
      member.assignment = Bytes.EMPTY;
      Consumer<ClassicJoinGroupResult> join = member.awaitingJoin;
      member.pendingSync = join != null;
      if (join != null) {
        group.members.setAwaitingJoin(member, null);
        member.isNew = false;
        member.renewSession(nowMs);
        group.scheduleTimer(member.deadlineMs);
        out.respond(join, group.joinResult(member));
      }
    }
  }
}
