package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupState;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.Group;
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
 * Handles DescribeGroups: describes classic groups and their members.
 *
 * <p>Versions 0 to 6. An unknown group is reported in state Dead, and from version 6 with
 * GROUP_ID_NOT_FOUND. Member metadata and assignments are included only while the group is stable.
 */
public final class DescribeGroupsHandler
    implements KafkaApiHandler<DescribeGroups.Request, DescribeGroups.Response> {
  private static final int NOT_FOUND_SINCE = 6;
  private static final int OPERATIONS_OMITTED = Integer.MIN_VALUE;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public DescribeGroupsHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeGroups.Request request,
      KafkaRequestResponder<DescribeGroups.Response> responder) {
    KafkaRequestEntryDeduplicator<String> deduplicator =
        KafkaRequestEntryDeduplicator.of(request.groups());
    List<String> ids = deduplicator.distinct();
    int count = ids.size();
    boolean reportsNotFound = context.version() >= NOT_FOUND_SINCE;
    OrderedAsyncResultCollector<DescribeGroups.Response.DescribedGroup> outcomes =
        new OrderedAsyncResultCollector<>(
            count,
            all ->
                responder.send(new DescribeGroups.Response(0, deduplicator.expand(context, all))));
    for (int i = 0; i < count; i++) {
      int resultIndex = i;
      String groupId = ids.get(i);
      if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, groupId)) {
        outcomes.set(
            resultIndex,
            errorResult(
                groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null, "", OPERATIONS_OMITTED));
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
                  group -> outcomes.set(resultIndex, group),
                  describe(groupId, shard.group(groupId), reportsNotFound, operations)),
          error ->
              outcomes.set(resultIndex, errorResult(groupId, error, null, "", OPERATIONS_OMITTED)));
    }
  }

  private static DescribeGroups.Response.DescribedGroup describe(
      String groupId, @Nullable Group found, boolean reportsNotFound, int operations) {
    if (!(found instanceof ClassicGroup group)) {
      return reportsNotFound
          ? errorResult(
              groupId,
              ErrorCode.GROUP_ID_NOT_FOUND,
              "Group " + groupId + (found == null ? " not found." : " is not a classic group."),
              ClassicGroupState.DEAD.text(),
              OPERATIONS_OMITTED)
          : errorResult(groupId, ErrorCode.NONE, null, ClassicGroupState.DEAD.text(), operations);
    }
    PersistedClassicGroup snapshot = group.describe();
    boolean stable = group.state() == ClassicGroupState.STABLE;
    String protocol = stable ? snapshot.protocolName() : null;
    List<DescribeGroups.Response.DescribedGroupMember> members =
        snapshot.members().stream()
            .map(
                member ->
                    new DescribeGroups.Response.DescribedGroupMember(
                        member.memberId(),
                        member.instanceId(),
                        member.clientId(),
                        member.clientHost(),
                        stable ? member.subscription() : Bytes.EMPTY,
                        stable ? member.assignment() : Bytes.EMPTY))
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

  private static DescribeGroups.Response.DescribedGroup errorResult(
      String groupId, ErrorCode error, @Nullable String message, String state, int operations) {
    return new DescribeGroups.Response.DescribedGroup(
        error.code(), message, groupId, state, "", "", List.of(), operations);
  }
}
