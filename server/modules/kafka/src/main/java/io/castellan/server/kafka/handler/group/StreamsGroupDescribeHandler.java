package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe.Response.DescribedGroup;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.streams.StreamsGroup;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles StreamsGroupDescribe: describes streams groups with their topologies and members.
 * Versions 0 and 1.
 */
public final class StreamsGroupDescribeHandler
    implements KafkaApiHandler<StreamsGroupDescribe.Request, StreamsGroupDescribe.Response> {

  private final GroupRouter<StreamsGroup> groups;

  public StreamsGroupDescribeHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = new GroupRouter<>(groups, GroupKind.STREAMS, StreamsGroup.class);
  }

  @Override
  public void handle(
      RequestContext context,
      StreamsGroupDescribe.Request request,
      KafkaRequestResponder<StreamsGroupDescribe.Response> responder) {
    GroupDescriber<DescribedGroup> describer =
        (groupId, operations, callback) -> {
          if (groupId.isEmpty()) {
            callback.accept(errorResult(groupId, ErrorCode.INVALID_GROUP_ID, null));
            return;
          }
          groups.submit(
              groupId,
              false,
              (group, nowMs, out) ->
                  out.respond(callback, describe(context, request, group, operations)),
              (error, message) -> callback.accept(errorResult(groupId, error, message)));
        };
    GroupDescriber.describeAll(
        context,
        request.groupIds(),
        request.includeAuthorizedOperations(),
        (groupId, error) -> errorResult(groupId, error, null),
        describer,
        all -> responder.send(new StreamsGroupDescribe.Response(0, all)));
  }

  private static DescribedGroup describe(
      RequestContext context,
      StreamsGroupDescribe.Request request,
      StreamsGroup group,
      int operations) {
    if (!HeartbeatChecks.mayDescribe(context, StreamsDescribeEncoder.topics(group))) {
      return errorResult(
          group.id(),
          ErrorCode.TOPIC_AUTHORIZATION_FAILED,
          "The described group uses topics that the client is not authorized to describe.");
    }
    return StreamsDescribeEncoder.encode(group, operations, request.includeTopologyDescription());
  }

  private static DescribedGroup errorResult(
      String groupId, ErrorCode error, @Nullable String message) {
    return new DescribedGroup(
        error.code(),
        message,
        groupId,
        "",
        0,
        0,
        null,
        List.of(),
        AuthorizedOperations.OMITTED,
        null,
        (byte) 0,
        null);
  }
}
