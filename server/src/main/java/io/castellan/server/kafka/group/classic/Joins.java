package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.AppendErrors;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.shard.Effects;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles JoinGroup for a classic group: admits members, assigns member ids and decides whether to
 * rebalance. Owned by its group.
 */
final class Joins {
  private final Standing group;
  private final Rebalance rebalance;
  private final GroupSettings settings;
  private final Supplier<String> memberIdSuffixes;

  Joins(
      Standing group,
      Rebalance rebalance,
      GroupSettings settings,
      Supplier<String> memberIdSuffixes) {
    this.group = group;
    this.rebalance = rebalance;
    this.settings = settings;
    this.memberIdSuffixes = memberIdSuffixes;
  }

  /**
   * Handles a JoinGroup request. Responds when the join phase completes, or immediately if no
   * rebalance is needed.
   */
  void join(JoinRequest request, Consumer<JoinResult> answer, long nowMs, Effects out) {
    ErrorCode refusal =
        group.state == GroupState.DEAD
            ? ErrorCode.COORDINATOR_NOT_AVAILABLE
            : JoinRules.check(request, settings, group);
    if (refusal == ErrorCode.GROUP_MAX_SIZE_REACHED) {
      out.answer(answer, JoinResult.refused(refusal, "")); // the member loses its id
      turnAway(request.memberId(), nowMs, out);
      return;
    }
    if (refusal != ErrorCode.NONE) {
      out.answer(answer, JoinResult.refused(refusal, request.memberId()));
      return;
    }
    if (request.memberId().isEmpty()) {
      joinNew(request, answer, nowMs, out);
    } else if (group.promisedIds.remove(request.memberId())) {
      add(request, request.memberId(), answer, nowMs, out);
    } else {
      rejoin(request, answer, nowMs, out);
    }
  }

  /**
   * Removes a member that was rejected because the group is full, so that the rebalance stops
   * waiting for it.
   */
  private void turnAway(String memberId, long nowMs, Effects out) {
    Member member = group.members.get(memberId);
    if (member != null) {
      group.members.remove(member);
      rebalance.endJoinsIfComplete(nowMs, out);
    }
  }

  private void joinNew(JoinRequest request, Consumer<JoinResult> answer, long nowMs, Effects out) {
    String newId = request.newMemberId(memberIdSuffixes.get());
    if (newId == null) {
      out.answer(answer, JoinResult.refused(ErrorCode.INVALID_REQUEST, ""));
      return;
    }
    Member before =
        request.instanceId() == null ? null : group.members.ofInstance(request.instanceId());
    if (before != null) {
      replaceStatic(before, new Member(request, newId, nowMs), request, answer, nowMs, out);
    } else if (request.memberIdRequired() && request.instanceId() == null) {
      long lapses = nowMs + request.sessionTimeoutMs();
      group.promisedIds.add(newId, lapses);
      group.wakeBy(lapses);
      out.answer(answer, JoinResult.refused(ErrorCode.MEMBER_ID_REQUIRED, newId));
    } else {
      add(request, newId, answer, nowMs, out);
    }
  }

  private void add(
      JoinRequest request, String memberId, Consumer<JoinResult> answer, long nowMs, Effects out) {
    if (group.members.isEmpty()) {
      group.protocolType = request.protocolType();
    }
    Member member = new Member(request, memberId, nowMs);
    group.members.add(member);
    group.members.hold(member, answer);
    group.wakeBy(member.deadlineMs);
    if (group.leaderId == null) {
      group.leaderId = member.id;
    }
    group.phase.onNewcomer();
    rebalance.start(nowMs, out);
  }

  private void rejoin(JoinRequest request, Consumer<JoinResult> answer, long nowMs, Effects out) {
    ErrorCode wrong = group.checkMember(request.memberId(), request.instanceId());
    Member member = group.members.get(request.memberId());
    if (wrong != ErrorCode.NONE || member == null) {
      out.answer(answer, JoinResult.refused(wrong, request.memberId()));
      return;
    }
    switch (group.state) {
      case PREPARING_REBALANCE -> updateAndRebalance(member, request, answer, nowMs, out);
      case COMPLETING_REBALANCE -> {
        if (member.protocols.equals(request.protocols())) {
          member.heardOf(nowMs);
          // the response to its previous join was lost
          out.answer(answer, group.joined(member));
        } else {
          updateAndRebalance(member, request, answer, nowMs, out);
        }
      }
      case STABLE -> {
        if (member.id.equals(group.leaderId) || !member.protocols.equals(request.protocols())) {
          // a leader rejoins to trigger a new assignment
          updateAndRebalance(member, request, answer, nowMs, out);
        } else {
          member.heardOf(nowMs);
          out.answer(answer, group.joined(member));
        }
      }
      case EMPTY, DEAD ->
          out.answer(answer, JoinResult.refused(ErrorCode.UNKNOWN_MEMBER_ID, member.id));
    }
  }

  private void updateAndRebalance(
      Member member, JoinRequest request, Consumer<JoinResult> answer, long nowMs, Effects out) {
    if (member.join != null) {
      out.answer(member.join, JoinResult.refused(ErrorCode.REBALANCE_IN_PROGRESS, member.id));
    }
    group.members.offer(member, request.protocols());
    member.sessionTimeoutMs = request.sessionTimeoutMs();
    member.rebalanceTimeoutMs = request.rebalanceTimeoutMs();
    group.members.hold(member, answer);
    member.heardOf(nowMs);
    rebalance.start(nowMs, out);
  }

  /**
   * Replaces the static member that has the same instance id, and fences the old member id
   * (KIP-345).
   */
  private void replaceStatic(
      Member before,
      Member after,
      JoinRequest request,
      Consumer<JoinResult> answer,
      long nowMs,
      Effects out) {
    after.assignment = before.assignment;
    after.fresh = false;
    after.heardOf(nowMs);
    group.wakeBy(after.deadlineMs);
    group.members.dismiss(before, ErrorCode.FENCED_INSTANCE_ID, out);
    String leaderBefore = group.leaderId;
    swap(before, after);
    if (group.state != GroupState.STABLE
        || !group.members.electProtocol().equals(group.protocolName)) {
      group.members.hold(after, answer);
      rebalance.start(nowMs, out);
      return;
    }
    int storedGeneration = group.generation;
    group.store(
        Map.of(),
        (error, laterMs, next) -> {
          if (error != ErrorCode.NONE) {
            if (group.members.get(after.id) == after) {
              takeBack(before, after, laterMs, next);
            }
            next.answer(answer, JoinResult.refused(AppendErrors.ofGroup(error), ""));
          } else if (group.generation != storedGeneration || group.members.get(after.id) != after) {
            next.answer(answer, JoinResult.refused(ErrorCode.REBALANCE_IN_PROGRESS, after.id));
          } else {
            next.answer(answer, staysAssigned(after, leaderBefore, request.canSkipAssignment()));
          }
        },
        out);
  }

  /**
   * Restores the old static member after its replacement could not be stored. Removes it instead if
   * members that joined in the meantime share no protocol with it.
   */
  private void takeBack(Member before, Member after, long nowMs, Effects out) {
    swap(after, before);
    if (!group.members.haveInCommonWith(before.protocols)) {
      rebalance.goOnWithout(before, nowMs, out);
    }
  }

  private void swap(Member out, Member in) {
    group.members.remove(out);
    group.members.add(in);
    if (out.id.equals(group.leaderId)) {
      group.leaderId = in.id;
    }
  }

  /** Returns the join result for a static member that rejoined without a rebalance. */
  private JoinResult staysAssigned(
      Member member, @Nullable String leaderBefore, boolean canSkipAssignment) {
    if (canSkipAssignment) {
      return group.joined(member).skippingAssignment(member.id.equals(group.leaderId));
    }
    // An older client would recompute the assignment as leader, so report the old leader id.
    return group.joined(member).following(leaderBefore == null ? "" : leaderBefore);
  }
}
