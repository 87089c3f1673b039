package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.GroupSnapshot;
import io.castellan.server.kafka.group.classic.GroupState;
import io.castellan.server.kafka.shard.KeyedShards;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeGroups: describes classic groups and their members.
 *
 * <p>Versions 0 to 6. An unknown group is reported in state Dead, and from version 6 with
 * GROUP_ID_NOT_FOUND. Member metadata and assignments are included only while the group is stable.
 */
public final class DescribeGroupsHandler
    implements Handler<DescribeGroups.Request, DescribeGroups.Response> {
  private static final int NOT_FOUND_SINCE = 6;
  private static final int NOT_ASKED = Integer.MIN_VALUE;

  private final KeyedShards<GroupShard> groups;

  public DescribeGroupsHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeGroups.Request request,
      Answer<DescribeGroups.Response> answer) {
    Repeats<String> named = Repeats.of(request.groups());
    List<String> ids = named.distinct();
    int count = ids.size();
    boolean tellsNotFound = context.version() >= NOT_FOUND_SINCE;
    Outcomes<DescribeGroups.Response.DescribedGroup> outcomes =
        new Outcomes<>(
            count, all -> answer.send(new DescribeGroups.Response(0, named.expand(context, all))));
    for (int i = 0; i < count; i++) {
      int place = i;
      String groupId = ids.get(i);
      if (!context.mayWithGroup(Operation.DESCRIBE, groupId)) {
        outcomes.set(
            place, without(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null, "", NOT_ASKED));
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
                  group -> outcomes.set(place, group),
                  describe(groupId, shard.group(groupId), tellsNotFound, operations)),
          error -> outcomes.set(place, without(groupId, error, null, "", NOT_ASKED)));
    }
  }

  private static DescribeGroups.Response.DescribedGroup describe(
      String groupId, @Nullable Group found, boolean tellsNotFound, int operations) {
    if (!(found instanceof ClassicGroup group)) {
      return tellsNotFound
          ? without(
              groupId,
              ErrorCode.GROUP_ID_NOT_FOUND,
              "Group " + groupId + (found == null ? " not found." : " is not a classic group."),
              GroupState.DEAD.text(),
              NOT_ASKED)
          : without(groupId, ErrorCode.NONE, null, GroupState.DEAD.text(), operations);
    }
    GroupSnapshot snapshot = group.describe();
    boolean settled = group.state() == GroupState.STABLE;
    String protocol = settled ? snapshot.protocolName() : null;
    List<DescribeGroups.Response.DescribedGroupMember> members =
        snapshot.members().stream()
            .map(
                member ->
                    new DescribeGroups.Response.DescribedGroupMember(
                        member.memberId(),
                        member.instanceId(),
                        member.clientId(),
                        member.clientHost(),
                        settled ? member.subscription() : Bytes.EMPTY,
                        settled ? member.assignment() : Bytes.EMPTY))
            .toList();
    return new DescribeGroups.Response.DescribedGroup(
        ErrorCode.NONE.code(),
        null,
        groupId,
        group.state().text(),
        snapshot.protocolType(),
        protocol == null ? "" : protocol,
        members,
        operations);
  }

  private static DescribeGroups.Response.DescribedGroup without(
      String groupId, ErrorCode error, @Nullable String message, String state, int operations) {
    return new DescribeGroups.Response.DescribedGroup(
        error.code(), message, groupId, state, "", "", List.of(), operations);
  }
}
