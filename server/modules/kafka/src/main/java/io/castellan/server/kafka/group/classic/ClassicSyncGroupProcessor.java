package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupAppendErrorMapper;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The sync phase of a classic rebalance. SyncGroup requests wait until the leader's assignment has
 * arrived and been stored. Owned by its group.
 */
final class ClassicSyncGroupProcessor {
  private final ClassicGroupMetadata group;
  private final ClassicRebalanceJoinPhase rebalance;

  ClassicSyncGroupProcessor(ClassicGroupMetadata group, ClassicRebalanceJoinPhase rebalance) {
    this.group = group;
    this.rebalance = rebalance;
  }

  /** Handles a SyncGroup request. Responds once the leader's assignment is stored. */
  void sync(
      ClassicSyncGroupRequest request,
      Consumer<ClassicSyncGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    ErrorCode rejection = validateSync(request);
    ClassicGroupMember member = group.members.get(request.memberId());
    if (rejection != ErrorCode.NONE || member == null) {
      out.respond(callback, ClassicSyncGroupResult.forError(rejection));
      return;
    }
    member.pendingSync = false;
    switch (group.state) {
      case PREPARING_REBALANCE ->
          out.respond(callback, ClassicSyncGroupResult.forError(ErrorCode.REBALANCE_IN_PROGRESS));
      case STABLE -> {
        member.renewSession(nowMs);
        out.respond(callback, syncResult(member));
      }
      case COMPLETING_REBALANCE -> awaitAssignment(member, request, callback, nowMs, out);
      case EMPTY, DEAD ->
          out.respond(callback, ClassicSyncGroupResult.forError(ErrorCode.UNKNOWN_MEMBER_ID));
    }
  }

  private ErrorCode validateSync(ClassicSyncGroupRequest request) {
    ErrorCode validationError = group.validateMember(request.memberId(), request.instanceId());
    if (validationError != ErrorCode.NONE) {
      return validationError;
    }
    if (request.generation() != group.generation) {
      return ErrorCode.ILLEGAL_GENERATION;
    }
    return request.matchesProtocol(group.protocolType, group.protocolName)
        ? ErrorCode.NONE
        : ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }

  private void awaitAssignment(
      ClassicGroupMember member,
      ClassicSyncGroupRequest request,
      Consumer<ClassicSyncGroupResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (member.awaitingSync != null) {
      out.respond(
          member.awaitingSync, ClassicSyncGroupResult.forError(ErrorCode.REBALANCE_IN_PROGRESS));
    }
    member.awaitingSync = callback;
    member.renewSession(nowMs);
    if (!member.id.equals(group.leaderId)) {
      return;
    }
    int storedGeneration = group.generation;
    Map<String, Bytes> assignments = request.assignments();
    group.assignmentBytes = request.assignmentBytes();
    group.store(
        assignments,
        (error, laterMs, next) -> {
          if (group.state == ClassicGroupState.COMPLETING_REBALANCE
              && group.generation == storedGeneration) {
            onAssignmentStored(error, assignments, laterMs, next);
          }
        },
        out);
  }

  private void onAssignmentStored(
      ErrorCode error, Map<String, Bytes> assignments, long nowMs, CoordinatorResult out) {
    if (error != ErrorCode.NONE) {
      group.failPendingSyncs(GroupAppendErrorMapper.forClassicGroup(error), nowMs, out);
      rebalance.start(nowMs, out);
      return;
    }
    group.transitionTo(ClassicGroupState.STABLE, nowMs);
    for (ClassicGroupMember member : group.members.all()) {
      member.assignment = assignments.getOrDefault(member.id, Bytes.EMPTY);
      Consumer<ClassicSyncGroupResult> sync = member.awaitingSync;
      if (sync != null) {
        member.awaitingSync = null;
        member.renewSession(nowMs);
        group.scheduleTimer(member.deadlineMs);
        out.respond(sync, syncResult(member));
      }
    }
  }

  private ClassicSyncGroupResult syncResult(ClassicGroupMember member) {
    return new ClassicSyncGroupResult(
        ErrorCode.NONE, group.protocolType, group.protocolName, member.assignment);
  }
}
