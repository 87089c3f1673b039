package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Response.Status;
import io.castellan.server.kafka.admin.StreamsInternalTopicCreator;
import io.castellan.server.kafka.admin.ValidatedNewTopic;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.streams.ConfiguredTopology.InternalTopic;
import io.castellan.server.kafka.group.streams.StreamsGroup;
import io.castellan.server.kafka.group.streams.StreamsHeartbeatRequest;
import io.castellan.server.kafka.group.streams.StreamsHeartbeatResult;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.logs.LogCluster;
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
    implements KafkaApiHandler<StreamsGroupHeartbeat.Request, StreamsGroupHeartbeat.Response> {
  private static final byte MISSING_INTERNAL_TOPICS = 3;

  private final GroupRouter<StreamsGroup> groups;
  private final StreamsInternalTopicCreator internalTopics;

  public StreamsGroupHeartbeatHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups, StreamsInternalTopicCreator internalTopics) {
    this.groups = new GroupRouter<>(groups, GroupKind.STREAMS, StreamsGroup.class);
    this.internalTopics = internalTopics;
  }

  @Override
  public void handle(
      RequestContext context,
      StreamsGroupHeartbeat.Request request,
      KafkaRequestResponder<StreamsGroupHeartbeat.Response> responder) {
    try {
      StreamsHeartbeatChecks.check(context, request);
    } catch (GroupException e) {
      responder.send(StreamsHeartbeatResult.forError(e).response());
      return;
    }
    StreamsHeartbeatRequest heartbeat =
        new StreamsHeartbeatRequest(
            request, context.clientId(), context.connection().clientHost(), context.version());
    Consumer<StreamsHeartbeatResult> done = outcome -> finish(context, outcome, responder);
    String groupId = request.groupId();
    groups.submitHeartbeat(
        groupId,
        request.memberEpoch(),
        (group, nowMs, out) -> group.heartbeat(heartbeat, done, nowMs, out),
        error -> done.accept(StreamsHeartbeatResult.forError(error)));
  }

  private void finish(
      RequestContext context,
      StreamsHeartbeatResult outcome,
      KafkaRequestResponder<StreamsGroupHeartbeat.Response> responder) {
    if (outcome.topicsToCreate().isEmpty()) {
      responder.send(outcome.response());
      return;
    }
    boolean canCreateAnyTopic = context.authorizeClusterWithoutLogging(KafkaAclOperation.CREATE);
    List<ValidatedNewTopic.Spec> topicsToCreate = new ArrayList<>();
    List<String> unauthorized = new ArrayList<>();
    for (InternalTopic topic : outcome.topicsToCreate()) {
      if ((canCreateAnyTopic && !LogCluster.isPrivate(topic.name()))
          || context.authorizeTopic(KafkaAclOperation.CREATE, topic.name())) {
        topicsToCreate.add(
            new ValidatedNewTopic.Spec(
                topic.name(),
                topic.partitionCount(),
                topic.replicationFactor(),
                new HashMap<>(),
                new HashMap<>(topic.config())));
      } else {
        unauthorized.add(topic.name());
      }
    }
    // Before retrying the creation of the missing internal topics, collect the errors of earlier
    // attempts. The heartbeat response reports those errors to the member.
    List<String> failures =
        internalTopics.failures(topicsToCreate.stream().map(ValidatedNewTopic.Spec::name).toList());
    internalTopics.create(topicsToCreate, 2 * outcome.response().heartbeatIntervalMs());
    StringBuilder details = new StringBuilder();
    if (!unauthorized.isEmpty()) {
      details
          .append("; Unauthorized to CREATE on topics ")
          .append(String.join(", ", unauthorized))
          .append('.');
    }
    if (!failures.isEmpty()) {
      details.append("; Creation failed: ").append(String.join(", ", failures)).append('.');
    }
    responder.send(
        details.isEmpty()
            ? outcome.response()
            : withStatusDetails(outcome.response(), details.toString()));
  }

  private static StreamsGroupHeartbeat.Response withStatusDetails(
      StreamsGroupHeartbeat.Response response, String details) {
    List<Status> before = response.status();
    List<Status> statuses =
        (before == null ? List.<Status>of() : before)
            .stream()
                .map(status ->
                    status.statusCode() == MISSING_INTERNAL_TOPICS
                        ? new Status(status.statusCode(), status.statusDetail() + details)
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
