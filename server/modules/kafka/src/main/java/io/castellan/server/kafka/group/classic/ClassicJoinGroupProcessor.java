package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupAppendErrorMapper;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles JoinGroup for a classic group: admits members, assigns member ids and decides whether to
 * rebalance. Owned by its group.
 */
final class ClassicJoinGroupProcessor {
  private final ClassicGroupMetadata group;
  private final ClassicRebalanceJoinPhase rebalance;
  private final GroupCoordinatorOptions options;
  private final Supplier<String> memberIdSuffixes;

  ClassicJoinGroupProcessor(
      ClassicGroupMetadata group,
      ClassicRebalanceJoinPhase rebalance,
      GroupCoordinatorOptions options,
      Supplier<String> memberIdSuffixes) {
    this.group = group;
    this.rebalance = rebalance;
    this.options = options;
    this.memberIdSuffixes = memberIdSuffixes;
  }

  /**
   * Handles a JoinGroup request. Responds when the join phase completes, or immediately if no
   * rebalance is needed.
   */
  void join(
      ClassicJoinGroupRequest request,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    ErrorCode rejection =
        group.state == ClassicGroupState.DEAD
            ? ErrorCode.COORDINATOR_NOT_AVAILABLE
            : JoinGroupValidator.validate(request, options, group);
    if (rejection == ErrorCode.GROUP_MAX_SIZE_REACHED) {
      out.respond(
          // Respond with an empty member id, which makes the client discard the id it had.
          callback, ClassicJoinGroupResult.forError(rejection, ""));
      removeRejectedMember(request.memberId(), nowMs, out);
      return;
    }
    if (rejection != ErrorCode.NONE) {
      out.respond(callback, ClassicJoinGroupResult.forError(rejection, request.memberId()));
      return;
    }
    if (request.memberId().isEmpty()) {
      joinNew(request, callback, nowMs, out);
    } else if (group.pendingMemberIds.remove(request.memberId())) {
      add(request, request.memberId(), callback, nowMs, out);
    } else {
      rejoin(request, callback, nowMs, out);
    }
  }

  /**
   * Removes a member that was rejected because the group is full, so that the rebalance stops
   * waiting for it.
   */
  private void removeRejectedMember(String memberId, long nowMs, CoordinatorResult out) {
    ClassicGroupMember member = group.members.get(memberId);
    if (member != null) {
      group.members.remove(member);
      rebalance.maybeCompleteJoin(nowMs, out);
    }
  }

  private void joinNew(
      ClassicJoinGroupRequest request,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    String newId = request.newMemberId(memberIdSuffixes.get());
    if (newId == null) {
      out.respond(callback, ClassicJoinGroupResult.forError(ErrorCode.INVALID_REQUEST, ""));
      return;
    }
    ClassicGroupMember oldMember =
        request.instanceId() == null ? null : group.members.getByInstanceId(request.instanceId());
    if (oldMember != null) {
      replaceStaticMember(
          oldMember, new ClassicGroupMember(request, newId, nowMs), request, callback, nowMs, out);
    } else if (request.memberIdRequired() && request.instanceId() == null) {
      long expiryMs = nowMs + request.sessionTimeoutMs();
      group.pendingMemberIds.add(newId, expiryMs);
      group.scheduleTimer(expiryMs);
      out.respond(callback, ClassicJoinGroupResult.forError(ErrorCode.MEMBER_ID_REQUIRED, newId));
    } else {
      add(request, newId, callback, nowMs, out);
    }
  }

  private void add(
      ClassicJoinGroupRequest request,
      String memberId,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (group.members.isEmpty()) {
      group.protocolType = request.protocolType();
    }
    ClassicGroupMember member = new ClassicGroupMember(request, memberId, nowMs);
    group.members.add(member);
    group.members.setAwaitingJoin(member, callback);
    group.scheduleTimer(member.deadlineMs);
    if (group.leaderId == null) {
      group.leaderId = member.id;
    }
    group.rebalanceTimer.onNewMember();
    rebalance.start(nowMs, out);
  }

  private void rejoin(
      ClassicJoinGroupRequest request,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    ErrorCode validationError = group.validateMember(request.memberId(), request.instanceId());
    ClassicGroupMember member = group.members.get(request.memberId());
    if (validationError != ErrorCode.NONE || member == null) {
      out.respond(callback, ClassicJoinGroupResult.forError(validationError, request.memberId()));
      return;
    }
    switch (group.state) {
      case PREPARING_REBALANCE -> updateAndRebalance(member, request, callback, nowMs, out);
      case COMPLETING_REBALANCE -> {
        if (member.protocols.equals(request.protocols())) {
          member.renewSession(nowMs);
          // The member must have lost the response to its previous JoinGroup, so resend that
          // response.
          out.respond(callback, group.joinResult(member));
        } else {
          updateAndRebalance(member, request, callback, nowMs, out);
        }
      }
      case STABLE -> {
        if (member.id.equals(group.leaderId) || !member.protocols.equals(request.protocols())) {
          // A rejoin by the leader, or with changed protocols, requires a new assignment.
          updateAndRebalance(member, request, callback, nowMs, out);
        } else {
          member.renewSession(nowMs);
          out.respond(callback, group.joinResult(member));
        }
      }
      case EMPTY, DEAD ->
          out.respond(
              callback, ClassicJoinGroupResult.forError(ErrorCode.UNKNOWN_MEMBER_ID, member.id));
    }
  }

  private void updateAndRebalance(
      ClassicGroupMember member,
      ClassicJoinGroupRequest request,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (member.awaitingJoin != null) {
      out.respond(
          member.awaitingJoin,
          ClassicJoinGroupResult.forError(ErrorCode.REBALANCE_IN_PROGRESS, member.id));
    }
    group.members.updateProtocols(member, request.protocols());
    member.sessionTimeoutMs = request.sessionTimeoutMs();
    member.rebalanceTimeoutMs = request.rebalanceTimeoutMs();
    group.members.setAwaitingJoin(member, callback);
    member.renewSession(nowMs);
    rebalance.start(nowMs, out);
  }

  /**
   * Replaces the static member that has the same instance id, and fences the old member id
   * (KIP-345).
   */
  private void replaceStaticMember(
      ClassicGroupMember oldMember,
      ClassicGroupMember newMember,
      ClassicJoinGroupRequest request,
      Consumer<ClassicJoinGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    newMember.assignment = oldMember.assignment;
    newMember.isNew = false;
    newMember.renewSession(nowMs);
    group.scheduleTimer(newMember.deadlineMs);
    group.members.failPendingRequests(oldMember, ErrorCode.FENCED_INSTANCE_ID, out);
    String oldLeaderId = group.leaderId;
    swap(oldMember, newMember);
    if (group.state != ClassicGroupState.STABLE
        || !group.members.selectProtocol().equals(group.protocolName)) {
      group.members.setAwaitingJoin(newMember, callback);
      rebalance.start(nowMs, out);
      return;
    }
    int storedGeneration = group.generation;
    group.store(
        Map.of(),
        (error, laterMs, next) -> {
          if (error != ErrorCode.NONE) {
            if (group.members.get(newMember.id) == newMember) {
              revertStaticReplacement(oldMember, newMember, laterMs, next);
            }
            next.respond(
                callback,
                ClassicJoinGroupResult.forError(GroupAppendErrorMapper.forClassicGroup(error), ""));
          } else if (group.generation != storedGeneration
              || group.members.get(newMember.id) != newMember) {
            next.respond(
                callback,
                ClassicJoinGroupResult.forError(ErrorCode.REBALANCE_IN_PROGRESS, newMember.id));
          } else {
            next.respond(
                callback, staticRejoinResult(newMember, oldLeaderId, request.canSkipAssignment()));
          }
        },
        out);
  }

  /**
   * Undoes the replacement of a static member after the log write failed. The old member is
   * restored. If it no longer has an assignment protocol in common with the other members, it is
   * then removed.
   */
  private void revertStaticReplacement(
      ClassicGroupMember oldMember,
      ClassicGroupMember newMember,
      long nowMs,
      CoordinatorResult out) {
    swap(newMember, oldMember);
    if (!group.members.supportAnyOf(oldMember.protocols)) {
      rebalance.removeMember(oldMember, nowMs, out);
    }
  }

  private void swap(ClassicGroupMember removed, ClassicGroupMember added) {
    group.members.remove(removed);
    group.members.add(added);
    if (removed.id.equals(group.leaderId)) {
      group.leaderId = added.id;
    }
  }

  /** Returns the join result for a static member that rejoined without a rebalance. */
  private ClassicJoinGroupResult staticRejoinResult(
      ClassicGroupMember member, @Nullable String oldLeaderId, boolean canSkipAssignment) {
    if (canSkipAssignment) {
      return group.joinResult(member).withSkipAssignment(member.id.equals(group.leaderId));
    }
    // A client without SkipAssignment support would recompute the assignment if it learned that it
    // is the leader. Report the old leader's member id, so that the client acts as a follower.
    return group.joinResult(member).asFollowerOf(oldLeaderId == null ? "" : oldLeaderId);
  }
}
