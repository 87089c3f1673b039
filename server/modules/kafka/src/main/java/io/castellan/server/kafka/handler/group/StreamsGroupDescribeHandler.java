package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe.Response.DescribedGroup;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.streams.DescribedStreamsGroup;
import io.castellan.server.kafka.group.streams.StreamsGroup;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.handler.KafkaRequestEntryDeduplicator;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles StreamsGroupDescribe: describes streams groups with their topologies and members.
 * Versions 0 and 1.
 */
public final class StreamsGroupDescribeHandler
    implements KafkaApiHandler<StreamsGroupDescribe.Request, StreamsGroupDescribe.Response> {
  private static final int OPERATIONS_OMITTED = Integer.MIN_VALUE;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public StreamsGroupDescribeHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      StreamsGroupDescribe.Request request,
      KafkaRequestResponder<StreamsGroupDescribe.Response> responder) {
    KafkaRequestEntryDeduplicator<String> deduplicator =
        KafkaRequestEntryDeduplicator.of(request.groupIds());
    List<String> ids = deduplicator.distinct();
    OrderedAsyncResultCollector<DescribedGroup> outcomes =
        new OrderedAsyncResultCollector<>(
            ids.size(),
            described ->
                responder.send(
                    new StreamsGroupDescribe.Response(0, deduplicator.expand(context, described))));
    for (int i = 0; i < ids.size(); i++) {
      int slot = i;
      String groupId = ids.get(i);
      if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, groupId)) {
        outcomes.set(slot, errorResult(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null));
        continue;
      }
      if (groupId.isEmpty()) {
        outcomes.set(slot, errorResult(groupId, ErrorCode.INVALID_GROUP_ID, null));
        continue;
      }
      int operations =
          request.includeAuthorizedOperations()
              ? AuthorizedOperations.forResource(context, ResourceType.GROUP, groupId)
              : OPERATIONS_OMITTED;
      groups.submit(
          groupId,
          (shard, nowMs, out) ->
              out.respond(
                  found -> outcomes.set(slot, found),
                  describe(
                      context,
                      groupId,
                      shard.group(groupId),
                      operations,
                      request.includeTopologyDescription())),
          error -> outcomes.set(slot, errorResult(groupId, error, null)));
    }
  }

  private static DescribedGroup describe(
      RequestContext context,
      String groupId,
      @Nullable Group group,
      int operations,
      boolean includeTopologyDescription) {
    if (group instanceof StreamsGroup streams) {
      DescribedStreamsGroup description = streams.describe();
      for (String topic : StreamsGroupDescribeResponseBuilder.topics(description)) {
        if (!context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic)) {
          return errorResult(
              groupId,
              ErrorCode.TOPIC_AUTHORIZATION_FAILED,
              "The described group uses topics that the client is not authorized to describe.");
        }
      }
      return StreamsGroupDescribeResponseBuilder.encode(
          groupId, description, operations, includeTopologyDescription);
    }
    return errorResult(
        groupId,
        ErrorCode.GROUP_ID_NOT_FOUND,
        group == null
            ? "Group " + groupId + " not found."
            : "Group " + groupId + " is not a streams group.");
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
        OPERATIONS_OMITTED,
        null,
        (byte) 0,
        null);
  }
}
