package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles a heartbeat that leaves a consumer group. A static member may leave temporarily. */
final class Departure implements Turn {
  private final ConsumerGroup group;
  private final HeartbeatRequest request;
  private final Consumer<HeartbeatResult> to;
  private @Nullable HeartbeatResult refusal;

  Departure(ConsumerGroup group, HeartbeatRequest request, Consumer<HeartbeatResult> to) {
    this.group = group;
    this.request = request;
    this.to = to;
  }

  @Override
  public void change(long nowMs) {
    String memberId = request.memberId();
    String instanceId = request.instanceId();
    String holder = instanceId == null ? memberId : group.tables.roster.memberOf(instanceId);
    if (holder == null || group.tables.members.get(holder) == null) {
      refusal = Admission.unknown(memberId);
    } else if (instanceId != null && !holder.equals(memberId)) {
      refusal = Admission.fenced(memberId, instanceId);
    } else if (request.epoch() == CurrentAssignment.AWAY) {
      // The session keeps running, and the assignment is reserved until it expires.
      CurrentAssignment now = group.tables.current(memberId);
      group.tables.currents.put(memberId, now.at(CurrentAssignment.AWAY));
    } else {
      group.remove(memberId);
    }
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    if (refusal == null) {
      group.patience.done(request.memberId()); // leaving completes any pending revocation
    }
    answers.answer(
        to, refusal != null ? refusal : HeartbeatResult.left(request.memberId(), request.epoch()));
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
    out.answer(to, HeartbeatResult.refused(error, null));
  }
}
