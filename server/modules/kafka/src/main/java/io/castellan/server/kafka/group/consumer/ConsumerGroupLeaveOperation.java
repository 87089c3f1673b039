package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles a heartbeat that leaves a consumer group. A static member may leave temporarily. */
final class ConsumerGroupLeaveOperation implements GroupCoordinatorOperation {
  private final ConsumerGroup group;
  private final ConsumerHeartbeatRequest request;
  private final Consumer<ConsumerHeartbeatResult> callback;
  private @Nullable ConsumerHeartbeatResult rejection;

  ConsumerGroupLeaveOperation(
      ConsumerGroup group,
      ConsumerHeartbeatRequest request,
      Consumer<ConsumerHeartbeatResult> callback) {
    this.group = group;
    this.request = request;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    String memberId = request.memberId();
    String instanceId = request.instanceId();
    String currentMemberId =
        instanceId == null ? memberId : group.tables.index.staticMemberId(instanceId);
    if (currentMemberId == null || group.tables.members.get(currentMemberId) == null) {
      rejection = ConsumerGroupMemberValidator.unknownMember(memberId);
    } else if (instanceId != null && !currentMemberId.equals(memberId)) {
      rejection = ConsumerGroupMemberValidator.fencedInstance(memberId, instanceId);
    } else if (request.epoch() == ConsumerMemberAssignment.LEAVE_STATIC_MEMBER_EPOCH) {
      // A static member that leaves temporarily keeps its session, and its partitions stay reserved
      // for it until the session expires.
      ConsumerMemberAssignment current = group.tables.current(memberId);
      group.tables.currentAssignments.put(
          memberId, current.withEpoch(ConsumerMemberAssignment.LEAVE_STATIC_MEMBER_EPOCH));
    } else {
      group.removeMember(memberId);
    }
  }

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    if (rejection == null) {
      group.timeouts.cancelRebalanceTimeout(
          // A member that leaves has revoked all its partitions, so its rebalance timeout no longer
          // applies.
          request.memberId());
    }
    responses.respond(
        callback,
        rejection != null
            ? rejection
            : ConsumerHeartbeatResult.left(request.memberId(), request.epoch()));
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.onRollback();
    out.respond(callback, ConsumerHeartbeatResult.forError(error, null));
  }
}
