package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;

/** Removes consumer group members whose session timeout or rebalance timeout has expired. */
final class Expiry implements Turn {
  private final ConsumerGroup group;
  private final List<String> memberIds;

  Expiry(ConsumerGroup group, List<String> memberIds) {
    this.group = group;
    this.memberIds = memberIds;
  }

  @Override
  public void change(long nowMs) {
    for (String memberId : memberIds) {
      // A member that sent a heartbeat while this operation was queued has a new session.
      if (group.patience.isOver(memberId) && group.tables.members.get(memberId) != null) {
        group.remove(memberId);
      }
    }
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
  }
}
