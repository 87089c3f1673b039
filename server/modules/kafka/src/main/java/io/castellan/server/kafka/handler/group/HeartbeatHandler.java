package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;

/**
 * Handles Heartbeat: keeps a classic group member's session alive and notifies it of rebalances.
 * Versions 0 to 4.
 */
public final class HeartbeatHandler
    implements KafkaApiHandler<Heartbeat.Request, Heartbeat.Response> {
  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public HeartbeatHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      Heartbeat.Request request,
      KafkaRequestResponder<Heartbeat.Response> responder) {
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      send(responder, ErrorCode.GROUP_AUTHORIZATION_FAILED);
      return;
    }
    groups.submitBrief(
        request.groupId(),
        (shard, nowMs, out) ->
            out.respond(
                error -> send(responder, error),
                shard
                    .classic()
                    .heartbeat(
                        request.groupId(),
                        request.memberId(),
                        request.groupInstanceId(),
                        request.generationId(),
                        nowMs)),
        error -> send(responder, ignoreLoadInProgress(error)));
  }

  /**
   * Treats a heartbeat as successful while the group is loading, so that the member does not look
   * for another coordinator.
   */
  private static ErrorCode ignoreLoadInProgress(ErrorCode rejection) {
    return rejection == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : rejection;
  }

  private static void send(KafkaRequestResponder<Heartbeat.Response> responder, ErrorCode error) {
    responder.send(new Heartbeat.Response(0, error.code()));
  }
}
