package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorEffects;
import io.castellan.server.kafka.group.common.GroupOperation;
import java.util.List;

/**
 * Removes streams group members whose session timeout or rebalance timeout has expired. With no
 * members to remove, it only triggers a task assignment.
 */
final class StreamsExpiryOperation implements GroupOperation {
  private final StreamsGroupCore group;
  private final List<String> memberIds;

  StreamsExpiryOperation(StreamsGroupCore group, List<String> memberIds) {
    this.group = group;
    this.memberIds = memberIds;
  }

  @Override
  public void apply(long nowMs) {
    for (String memberId : memberIds) {
      // A heartbeat that was queued before this operation has given its member a new session.
      if (!group.softState.sessions.has(memberId) && group.tables.members.get(memberId) != null) {
        group.remove(memberId, nowMs);
      }
    }
  }

  @Override
  public void respond(long nowMs, CoordinatorEffects responses) {}

  @Override
  public void reject(ErrorCode error, CoordinatorEffects out) {
    group.onRollback();
  }
}
