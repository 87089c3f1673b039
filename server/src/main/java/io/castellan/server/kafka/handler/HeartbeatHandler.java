package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.shard.KeyedShards;

/**
 * Handles Heartbeat: keeps a classic group member's session alive and notifies it of rebalances.
 * Versions 0 to 4.
 */
public final class HeartbeatHandler implements Handler<Heartbeat.Request, Heartbeat.Response> {
  private final KeyedShards<GroupShard> groups;

  public HeartbeatHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context, Heartbeat.Request request, Answer<Heartbeat.Response> answer) {
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      send(answer, ErrorCode.GROUP_AUTHORIZATION_FAILED);
      return;
    }
    groups.submitBrief(
        request.groupId(),
        (shard, nowMs, out) ->
            out.answer(
                error -> send(answer, error),
                shard
                    .classic()
                    .heartbeat(
                        request.groupId(),
                        request.memberId(),
                        request.groupInstanceId(),
                        request.generationId(),
                        nowMs)),
        error -> send(answer, answerWhile(error)));
  }

  /**
   * Treats a heartbeat as successful while the group is loading, so that the member does not look
   * for another coordinator.
   */
  private static ErrorCode answerWhile(ErrorCode refusal) {
    return refusal == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : refusal;
  }

  private static void send(Answer<Heartbeat.Response> answer, ErrorCode error) {
    answer.send(new Heartbeat.Response(0, error.code()));
  }
}
