package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupResult;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Handles SyncGroup: the group leader submits all assignments, and each member receives its own.
 * The response is sent once the assignments are stored.
 *
 * <p>Versions 0 to 5. From version 5 the member's protocol type and name are checked (KIP-559).
 */
public final class SyncGroupHandler
    implements KafkaApiHandler<SyncGroup.Request, SyncGroup.Response> {
  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public SyncGroupHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      SyncGroup.Request request,
      KafkaRequestResponder<SyncGroup.Response> responder) {
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      responder.send(encode(ClassicSyncGroupResult.forError(ErrorCode.GROUP_AUTHORIZATION_FAILED)));
      return;
    }
    Map<String, Bytes> assignments = new HashMap<>();
    for (SyncGroup.Request.Assignment assignment : request.assignments()) {
      assignments.put(assignment.memberId(), assignment.assignment());
    }
    ClassicSyncGroupRequest sync =
        new ClassicSyncGroupRequest(
            request.memberId(),
            request.groupInstanceId(),
            request.generationId(),
            request.protocolType(),
            request.protocolName(),
            assignments);
    CoordinatorRuntime.Task<GroupCoordinatorShard> task =
        (shard, nowMs, out) -> {
          // The request's buffer counts against the request memory limit until it is released.
          // Release it now, because the SyncGroup response may be delayed for minutes.
          context.releaseFrame();
          shard
              .classic()
              .sync(request.groupId(), sync, result -> responder.send(encode(result)), nowMs, out);
        };
    Consumer<ErrorCode> onError =
        error -> responder.send(encode(ClassicSyncGroupResult.forError(mapLoadInProgress(error))));
    if (assignments.isEmpty()) {
      groups.submitBrief(request.groupId(), task, onError);
    } else {
      // The group leader's SyncGroup stores and distributes every member's assignment. That is too
      // much work to run inline on the calling thread, so it is queued to the coordinator's lane.
      groups.submit(request.groupId(), task, onError);
    }
  }

  /**
   * Maps COORDINATOR_LOAD_IN_PROGRESS, which clients treat as fatal for SyncGroup, to
   * REBALANCE_IN_PROGRESS. The member then rejoins, as it must, because a loading coordinator has
   * lost the state of the join phase.
   */
  private static ErrorCode mapLoadInProgress(ErrorCode rejection) {
    return rejection == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
        ? ErrorCode.REBALANCE_IN_PROGRESS
        : rejection;
  }

  private static SyncGroup.Response encode(ClassicSyncGroupResult result) {
    return new SyncGroup.Response(
        0,
        result.error().code(),
        result.protocolType(),
        result.protocolName(),
        result.assignment());
  }
}
