package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a LeaveGroup request to a consumer group. An admin can identify a static member by its
 * instance id alone.
 */
final class ClassicLeave implements Turn {
  private final ConsumerGroup group;
  private final String memberId;
  private final @Nullable String instanceId;
  private final Consumer<ErrorCode> to;
  private ErrorCode outcome = ErrorCode.NONE;

  ClassicLeave(
      ConsumerGroup group, String memberId, @Nullable String instanceId, Consumer<ErrorCode> to) {
    this.group = group;
    this.memberId = memberId;
    this.instanceId = instanceId;
    this.to = to;
  }

  @Override
  public void change(long nowMs) {
    String holder = instanceId == null ? memberId : group.tables.roster.memberOf(instanceId);
    if (holder == null || group.tables.members.get(holder) == null) {
      outcome = ErrorCode.UNKNOWN_MEMBER_ID;
    } else if (!memberId.isEmpty() && !memberId.equals(holder)) {
      outcome = ErrorCode.FENCED_INSTANCE_ID;
    } else {
      group.remove(holder);
    }
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    answers.answer(to, outcome);
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
    out.answer(to, error);
  }
}
