package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.shard.Effects;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The join phase of a classic rebalance. Joins wait until all known members have joined or the
 * rebalance timeout expires. Then the generation is incremented, a protocol that all members
 * support is selected, and the responses are sent; the leader's includes all members' metadata. A
 * previously empty group waits for the initial delay, so that consumers that start together
 * rebalance only once. Owned by its group.
 */
final class Rebalance {
  /**
   * The minimum wait for static members to rejoin, because clients may set a rebalance timeout of
   * 0.
   */
  private static final int MIN_WAIT_MS = 100;

  private final Standing group;

  Rebalance(Standing group) {
    this.group = group;
  }

  /**
   * Starts a rebalance. If one is already in its join phase, only checks whether it can complete.
   */
  void start(long nowMs, Effects out) {
    if (group.state == GroupState.PREPARING_REBALANCE) {
      endJoinsIfComplete(nowMs, out);
      return;
    }
    if (group.state == GroupState.COMPLETING_REBALANCE) {
      group.endSyncs(ErrorCode.REBALANCE_IN_PROGRESS, nowMs, out);
    }
    if (group.state == GroupState.EMPTY) {
      group.phase.startGathering(nowMs, group.members.longestRebalanceTimeoutMs());
    } else {
      group.phase.start(nowMs, group.members.longestRebalanceTimeoutMs());
    }
    group.wakeBy(group.phase.endsMs());
    group.enter(GroupState.PREPARING_REBALANCE, nowMs);
    endJoinsIfComplete(nowMs, out);
  }

  /** Removes a member, fails its waiting requests and rebalances the group. */
  void goOnWithout(Member member, long nowMs, Effects out) {
    group.members.dismiss(member, ErrorCode.UNKNOWN_MEMBER_ID, out);
    group.members.remove(member);
    if (member.id.equals(group.leaderId)) {
      Member next = group.members.first();
      group.leaderId = next == null ? null : next.id;
    }
    switch (group.state) {
      case STABLE, COMPLETING_REBALANCE -> start(nowMs, out);
      case PREPARING_REBALANCE -> endJoinsIfComplete(nowMs, out);
      case EMPTY, DEAD -> {}
    }
  }

  /** Completes the join phase if all members have joined. */
  void endJoinsIfComplete(long nowMs, Effects out) {
    if (!group.phase.isGathering() && group.promisedIds.isEmpty() && group.members.allJoined()) {
      endJoins(nowMs, out);
    }
  }

  /**
   * Completes the join phase and sends the JoinGroup responses. Removes dynamic members that did
   * not rejoin.
   */
  void endJoins(long nowMs, Effects out) {
    for (Member member : group.members.copy()) {
      if (member.join == null && !member.isStatic()) {
        group.members.remove(member);
      }
    }
    Member leader = group.members.joinedLeader(group.leaderId);
    if (leader == null && !group.members.isEmpty()) {
      // Only static members remain and none has rejoined, so keep waiting.
      group.phase.start(nowMs, Math.max(MIN_WAIT_MS, group.members.longestRebalanceTimeoutMs()));
      group.wakeBy(group.phase.endsMs());
      return;
    }
    group.generation++;
    if (group.members.isEmpty()) {
      group.protocolName = null;
      group.leaderId = null;
      group.enter(GroupState.EMPTY, nowMs);
      group.store(Map.of(), (error, laterMs, next) -> {}, out);
      return;
    }
    group.leaderId = leader == null ? null : leader.id;
    group.protocolName = group.members.electProtocol();
    group.phase.start(nowMs, group.members.longestRebalanceTimeoutMs());
    group.wakeBy(group.phase.endsMs());
    group.enter(GroupState.COMPLETING_REBALANCE, nowMs);
    for (Member member : group.members.all()) {
      member.assignment = Bytes.EMPTY;
      Consumer<JoinResult> join = member.join;
      member.owesSync = join != null;
      if (join != null) {
        group.members.hold(member, null);
        member.fresh = false;
        member.heardOf(nowMs);
        group.wakeBy(member.deadlineMs);
        out.answer(join, group.joined(member));
      }
    }
  }
}
