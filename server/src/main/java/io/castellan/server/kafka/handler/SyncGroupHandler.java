package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.classic.SyncRequest;
import io.castellan.server.kafka.group.classic.SyncResult;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.ShardRuntime;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Handles SyncGroup: the group leader submits all assignments, and each member receives its own.
 * The response is sent once the assignments are stored.
 *
 * <p>Versions 0 to 5. From version 5 the member's protocol type and name are checked (KIP-559).
 */
public final class SyncGroupHandler implements Handler<SyncGroup.Request, SyncGroup.Response> {
  private final KeyedShards<GroupShard> groups;

  public SyncGroupHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context, SyncGroup.Request request, Answer<SyncGroup.Response> answer) {
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      answer.send(encode(SyncResult.refused(ErrorCode.GROUP_AUTHORIZATION_FAILED)));
      return;
    }
    Map<String, Bytes> assignments = new HashMap<>();
    for (SyncGroup.Request.Assignment assignment : request.assignments()) {
      assignments.put(assignment.memberId(), assignment.assignment());
    }
    SyncRequest sync =
        new SyncRequest(
            request.memberId(),
            request.groupInstanceId(),
            request.generationId(),
            request.protocolType(),
            request.protocolName(),
            assignments);
    ShardRuntime.Task<GroupShard> task =
        (shard, nowMs, out) -> {
          // the frame counts against the memory limit while queued, but not during a sync that may
          // wait for minutes
          context.releaseFrame();
          shard
              .classic()
              .sync(request.groupId(), sync, result -> answer.send(encode(result)), nowMs, out);
        };
    Consumer<ErrorCode> refused =
        error -> answer.send(encode(SyncResult.refused(answerWhile(error))));
    if (assignments.isEmpty()) {
      groups.submitBrief(request.groupId(), task, refused);
    } else {
      // the leader's request writes and distributes every member's assignment
      groups.submit(request.groupId(), task, refused);
    }
  }

  /**
   * Makes the member rejoin while the coordinator is loading, since the join phase is lost. Clients
   * treat COORDINATOR_LOAD_IN_PROGRESS as fatal for SyncGroup.
   */
  private static ErrorCode answerWhile(ErrorCode refusal) {
    return refusal == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
        ? ErrorCode.REBALANCE_IN_PROGRESS
        : refusal;
  }

  private static SyncGroup.Response encode(SyncResult result) {
    return new SyncGroup.Response(
        0,
        result.error().code(),
        result.protocolType(),
        result.protocolName(),
        result.assignment());
  }
}
