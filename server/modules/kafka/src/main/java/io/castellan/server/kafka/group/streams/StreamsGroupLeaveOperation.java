package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a heartbeat that leaves a streams group. A static member may leave temporarily and keep
 * its tasks.
 */
final class StreamsGroupLeaveOperation implements GroupCoordinatorOperation {
  private final StreamsGroupAssignmentManager group;
  private final StreamsHeartbeatRequest request;
  private final Consumer<StreamsHeartbeatResult> callback;
  private @Nullable StreamsGroupException rejection;

  StreamsGroupLeaveOperation(
      StreamsGroupAssignmentManager group,
      StreamsHeartbeatRequest request,
      Consumer<StreamsHeartbeatResult> callback) {
    this.group = group;
    this.request = request;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    String memberId = request.memberId();
    try {
      group.memberValidator.validateLeave(memberId, request.body().instanceId());
    } catch (StreamsGroupException e) {
      rejection = e;
      return;
    }
    if (request.body().shutdownApplication() && group.transientState.shutdownRequester == null) {
      group.transientState.shutdownRequester = memberId;
    }
    if (request.body().memberEpoch() == StreamsMemberValidator.LEAVE_STATIC_MEMBER_EPOCH) {
      StreamsMemberAssignment current = group.tables.currentAssignmentOf(memberId);
      group.tables.currentAssignments.put(
          memberId,
          new StreamsMemberAssignment(
              StreamsMemberValidator.LEAVE_STATIC_MEMBER_EPOCH,
              current.epoch(),
              StreamsMemberReconciliationState.STABLE,
              current.assigned(),
              StreamsMemberAssignment.NONE.assigned()));
      group.timeouts.cancelRebalanceTimeout(memberId);
    } else {
      group.removeMember(memberId, nowMs);
    }
  }

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    StreamsGroupException failure = rejection;
    responses.respond(
        callback,
        failure == null
            ? new StreamsHeartbeatResult(
                new Response(
                    0,
                    ErrorCode.NONE.code(),
                    null,
                    request.memberId(),
                    request.body().memberEpoch(),
                    0,
                    0,
                    0,
                    -1,
                    List.of(),
                    null,
                    null,
                    null,
                    false,
                    0,
                    null),
                List.of())
            : StreamsHeartbeatResult.forError(failure.code(), failure.errorMessage()));
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.onRollback();
    out.respond(callback, StreamsHeartbeatResult.forError(error, ""));
  }
}
