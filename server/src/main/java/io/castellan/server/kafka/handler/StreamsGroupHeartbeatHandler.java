package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response.Status;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.InternalTopics;
import io.castellan.server.kafka.admin.NewTopic;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.streams.HeartbeatOutcome;
import io.castellan.server.kafka.group.streams.HeartbeatRequest;
import io.castellan.server.kafka.group.streams.Refusal;
import io.castellan.server.kafka.group.streams.StreamsGroup;
import io.castellan.server.kafka.group.streams.TopologyPlan.InternalTopic;
import io.castellan.server.kafka.shard.KeyedShards;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles StreamsGroupHeartbeat: a streams group member joins, stays alive or leaves, and receives
 * its tasks (KIP-1071). The application's internal topics are created with the caller's
 * permissions. Versions 0 and 1.
 */
public final class StreamsGroupHeartbeatHandler
    implements Handler<StreamsGroupHeartbeat.Request, StreamsGroupHeartbeat.Response> {
  private static final byte MISSING_INTERNAL_TOPICS = 3;

  private final KeyedShards<GroupShard> groups;
  private final InternalTopics internalTopics;

  public StreamsGroupHeartbeatHandler(
      KeyedShards<GroupShard> groups, InternalTopics internalTopics) {
    this.groups = groups;
    this.internalTopics = internalTopics;
  }

  @Override
  public void handle(
      RequestContext context,
      StreamsGroupHeartbeat.Request request,
      Answer<StreamsGroupHeartbeat.Response> answer) {
    try {
      StreamsHeartbeatRules.check(context, request);
    } catch (Refusal e) {
      answer.send(HeartbeatOutcome.refused(e.code(), e.text()).response());
      return;
    }
    HeartbeatRequest heartbeat =
        new HeartbeatRequest(
            request, context.clientId(), context.connection().clientHost(), context.version());
    Consumer<HeartbeatOutcome> done = outcome -> finish(context, outcome, answer);
    String groupId = request.groupId();
    boolean joins = request.memberEpoch() == 0;
    groups.submit(
        groupId,
        (shard, nowMs, out) ->
            shard.ask(
                groupId,
                GroupKind.STREAMS,
                StreamsGroup.class,
                joins,
                group -> group.heartbeat(heartbeat, done, nowMs, out),
                error ->
                    out.answer(
                        done,
                        HeartbeatOutcome.refused(
                            error,
                            error != ErrorCode.GROUP_ID_NOT_FOUND
                                ? ""
                                : shard.group(groupId) == null
                                    ? (request.memberEpoch() < 0 ? "Group " : "Streams group ")
                                        + groupId
                                        + " not found."
                                    : "Group " + groupId + " is not a streams group.")),
                nowMs,
                out),
        error -> answer.send(HeartbeatOutcome.refused(error, "").response()));
  }

  private void finish(
      RequestContext context,
      HeartbeatOutcome outcome,
      Answer<StreamsGroupHeartbeat.Response> answer) {
    if (outcome.toCreate().isEmpty()) {
      answer.send(outcome.response());
      return;
    }
    boolean mayAll = context.mayQuietlyInCluster(Operation.CREATE);
    List<NewTopic.Wish> wishes = new ArrayList<>();
    List<String> forbidden = new ArrayList<>();
    for (InternalTopic topic : outcome.toCreate()) {
      if (mayAll || context.mayWithTopic(Operation.CREATE, topic.name())) {
        wishes.add(
            new NewTopic.Wish(
                topic.name(),
                topic.partitionCount(),
                topic.replicationFactor(),
                new HashMap<>(),
                new HashMap<>(topic.config())));
      } else {
        forbidden.add(topic.name());
      }
    }
    // Read the previous failures before retrying, so that the waiting member learns the cause.
    List<String> failures =
        internalTopics.failures(wishes.stream().map(NewTopic.Wish::name).toList());
    internalTopics.create(wishes, 2 * outcome.response().heartbeatIntervalMs());
    StringBuilder more = new StringBuilder();
    if (!forbidden.isEmpty()) {
      more.append("; Unauthorized to CREATE on topics ")
          .append(String.join(", ", forbidden))
          .append('.');
    }
    if (!failures.isEmpty()) {
      more.append("; Creation failed: ").append(String.join(", ", failures)).append('.');
    }
    answer.send(
        more.isEmpty() ? outcome.response() : explained(outcome.response(), more.toString()));
  }

  private static StreamsGroupHeartbeat.Response explained(
      StreamsGroupHeartbeat.Response response, String more) {
    List<Status> before = response.status();
    List<Status> statuses =
        (before == null ? List.<Status>of() : before)
            .stream()
                .map(
                    status ->
                        status.statusCode() == MISSING_INTERNAL_TOPICS
                            ? new Status(status.statusCode(), status.statusDetail() + more)
                            : status)
                .toList();
    return new StreamsGroupHeartbeat.Response(
        response.throttleTimeMs(),
        response.errorCode(),
        response.errorMessage(),
        response.memberId(),
        response.memberEpoch(),
        response.heartbeatIntervalMs(),
        response.acceptableRecoveryLagLegacy(),
        response.taskOffsetIntervalMs(),
        response.acceptableRecoveryLag(),
        statuses,
        response.activeTasks(),
        response.standbyTasks(),
        response.warmupTasks(),
        response.topologyDescriptionRequired(),
        response.endpointInformationEpoch(),
        response.partitionsByUserEndpoint());
  }
}
