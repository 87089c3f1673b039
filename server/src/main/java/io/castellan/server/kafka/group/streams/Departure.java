package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response;
import io.castellan.server.kafka.group.base.Turn;
import io.castellan.server.kafka.shard.Effects;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles a heartbeat that leaves a streams group. A static member may leave temporarily and keep
 * its tasks.
 */
final class Departure implements Turn {
  private final GroupCore group;
  private final HeartbeatRequest request;
  private final Consumer<HeartbeatOutcome> answer;
  private @Nullable Refusal refusal;

  Departure(GroupCore group, HeartbeatRequest request, Consumer<HeartbeatOutcome> answer) {
    this.group = group;
    this.request = request;
    this.answer = answer;
  }

  @Override
  public void change(long nowMs) {
    String memberId = request.memberId();
    try {
      group.seating.checkLeaver(memberId, request.body().instanceId());
    } catch (Refusal e) {
      refusal = e;
      return;
    }
    if (request.body().shutdownApplication() && group.live.shutdownRequester == null) {
      group.live.shutdownRequester = memberId;
    }
    if (request.body().memberEpoch() == Seating.AWAY) {
      Progress now = group.rows.progressOf(memberId);
      group.rows.progress.put(
          memberId,
          new Progress(
              Seating.AWAY, now.epoch(), MemberState.STABLE, now.held(), Progress.NONE.held()));
      group.live.revocations.clear(memberId);
    } else {
      group.remove(memberId, nowMs);
    }
  }

  @Override
  public void answer(long nowMs, Effects answers) {
    Refusal refused = refusal;
    answers.answer(
        answer,
        refused == null
            ? new HeartbeatOutcome(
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
            : HeartbeatOutcome.refused(refused.code(), refused.text()));
  }

  @Override
  public void refuse(ErrorCode error, Effects out) {
    group.onUndone();
    out.answer(answer, HeartbeatOutcome.refused(error, ""));
  }
}
