package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorEffects;
import io.castellan.server.kafka.group.common.GroupOperation;
import java.util.List;

/** Removes consumer group members whose session timeout or rebalance timeout has expired. */
final class ConsumerExpiryOperation implements GroupOperation {
  private final ConsumerGroup group;
  private final List<String> memberIds;

  ConsumerExpiryOperation(ConsumerGroup group, List<String> memberIds) {
    this.group = group;
    this.memberIds = memberIds;
  }

  @Override
  public void apply(long nowMs) {
    for (String memberId : memberIds) {
      // A member that sent a heartbeat while this operation was queued has a new session.
      if (group.timeouts.isExpired(memberId) && group.tables.members.get(memberId) != null) {
        group.remove(memberId);
      }
    }
  }

  @Override
  public void reject(ErrorCode error, CoordinatorEffects out) {
    group.onRollback();
  }
}
