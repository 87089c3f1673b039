package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe.Response.DescribedGroup;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.streams.GroupPicture;
import io.castellan.server.kafka.group.streams.StreamsGroup;
import io.castellan.server.kafka.shard.KeyedShards;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles StreamsGroupDescribe: describes streams groups with their topologies and members.
 * Versions 0 and 1.
 */
public final class StreamsGroupDescribeHandler
    implements Handler<StreamsGroupDescribe.Request, StreamsGroupDescribe.Response> {
  private static final int NOT_ASKED = Integer.MIN_VALUE;

  private final KeyedShards<GroupShard> groups;

  public StreamsGroupDescribeHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      StreamsGroupDescribe.Request request,
      Answer<StreamsGroupDescribe.Response> answer) {
    Repeats<String> named = Repeats.of(request.groupIds());
    List<String> ids = named.distinct();
    Outcomes<DescribedGroup> outcomes =
        new Outcomes<>(
            ids.size(),
            described ->
                answer.send(
                    new StreamsGroupDescribe.Response(0, named.expand(context, described))));
    for (int i = 0; i < ids.size(); i++) {
      int slot = i;
      String groupId = ids.get(i);
      if (!context.mayWithGroup(Operation.DESCRIBE, groupId)) {
        outcomes.set(slot, failed(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null));
        continue;
      }
      if (groupId.isEmpty()) {
        outcomes.set(slot, failed(groupId, ErrorCode.INVALID_GROUP_ID, null));
        continue;
      }
      int operations =
          request.includeAuthorizedOperations()
              ? AuthorizedOperations.of(context, ResourceType.GROUP, groupId)
              : NOT_ASKED;
      groups.submit(
          groupId,
          (shard, nowMs, out) ->
              out.answer(
                  found -> outcomes.set(slot, found),
                  describe(
                      context,
                      groupId,
                      shard.group(groupId),
                      operations,
                      request.includeTopologyDescription())),
          error -> outcomes.set(slot, failed(groupId, error, null)));
    }
  }

  private static DescribedGroup describe(
      RequestContext context,
      String groupId,
      @Nullable Group group,
      int operations,
      boolean inWords) {
    if (group instanceof StreamsGroup streams) {
      GroupPicture picture = streams.describe();
      for (String topic : StreamsGroupPicture.topics(picture)) {
        if (!context.mayWithTopic(Operation.DESCRIBE, topic)) {
          return failed(
              groupId,
              ErrorCode.TOPIC_AUTHORIZATION_FAILED,
              "The described group uses topics that the client is not authorized to describe.");
        }
      }
      return StreamsGroupPicture.of(groupId, picture, operations, inWords);
    }
    return failed(
        groupId,
        ErrorCode.GROUP_ID_NOT_FOUND,
        group == null
            ? "Group " + groupId + " not found."
            : "Group " + groupId + " is not a streams group.");
  }

  private static DescribedGroup failed(String groupId, ErrorCode error, @Nullable String message) {
    return new DescribedGroup(
        error.code(), message, groupId, "", 0, 0, null, List.of(), NOT_ASKED, null, (byte) 0, null);
  }
}
