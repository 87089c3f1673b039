package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a LeaveGroup request to a consumer group. An admin can identify a static member by its
 * instance id alone.
 */
final class ClassicMemberLeaveOperation implements GroupCoordinatorOperation {
  private final ConsumerGroup group;
  private final String memberId;
  private final @Nullable String instanceId;
  private final Consumer<ErrorCode> callback;
  private ErrorCode outcome = ErrorCode.NONE;

  ClassicMemberLeaveOperation(
      ConsumerGroup group,
      String memberId,
      @Nullable String instanceId,
      Consumer<ErrorCode> callback) {
    this.group = group;
    this.memberId = memberId;
    this.instanceId = instanceId;
    this.callback = callback;
  }

  @Override
  public void apply(long nowMs) {
    String currentMemberId =
        instanceId == null ? memberId : group.tables.index.staticMemberId(instanceId);
    if (currentMemberId == null || group.tables.members.get(currentMemberId) == null) {
      outcome = ErrorCode.UNKNOWN_MEMBER_ID;
    } else if (!memberId.isEmpty() && !memberId.equals(currentMemberId)) {
      outcome = ErrorCode.FENCED_INSTANCE_ID;
    } else {
      group.removeMember(currentMemberId);
    }
  }

  @Override
  public void respond(long nowMs, CoordinatorResult responses) {
    responses.respond(callback, outcome);
  }

  @Override
  public void reject(ErrorCode error, CoordinatorResult out) {
    group.onRollback();
    out.respond(callback, error);
  }
}
