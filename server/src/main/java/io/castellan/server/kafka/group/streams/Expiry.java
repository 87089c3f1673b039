package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;

/**
 * Removes streams group members whose session timeout or rebalance timeout has expired. With no
 * members to remove, it only triggers a task assignment.
 */
final class Expiry implements Turn {
  private final GroupCore group;
  private final List<String> memberIds;

  Expiry(GroupCore group, List<String> memberIds) {
    this.group = group;
    this.memberIds = memberIds;
  }

  @Override
  public void change(long nowMs) {
    for (String memberId : memberIds) {
      // A heartbeat that was queued before this operation has given its member a new session.
      if (!group.live.sessions.has(memberId) && group.rows.members.get(memberId) != null) {
        group.remove(memberId, nowMs);
      }
    }
  }

  @Override
  public void answer(long nowMs, Effects answers) {}

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
  }
}
