package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.DescribeGroups.Response.DescribedGroup;
import io.castellan.kafka.protocol.message.DescribeGroups.Response.DescribedGroupMember;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroupState;
import io.castellan.server.kafka.group.classic.PersistedClassicGroup;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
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
  private static final int CONFIG_OPERATIONS =
      (1 << KafkaAclOperation.DESCRIBE_CONFIGS.code())
          | (1 << KafkaAclOperation.ALTER_CONFIGS.code());

  private final CoordinatorRouter<GroupCoordinatorShard> groups;
  private final boolean kraft;

  public DescribeGroupsHandler(CoordinatorRouter<GroupCoordinatorShard> groups, boolean kraft) {
    this.groups = groups;
    this.kraft = kraft;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeGroups.Request request,
      KafkaRequestResponder<DescribeGroups.Response> responder) {
    boolean reportsNotFound = context.version() >= NOT_FOUND_SINCE;
    // ZooKeeper mode answers the versions of Apache Kafka 3.9 as it does, without group configs.
    int hidden = kraft || reportsNotFound ? 0 : CONFIG_OPERATIONS;
    GroupDescriber.describeAll(
        context,
        request.groups(),
        request.includeAuthorizedOperations(),
        DescribeGroupsHandler::errorResult,
        (groupId, operations, callback) ->
            groups.submit(
                groupId,
                (shard, nowMs, out) ->
                    out.respond(
                        callback,
                        describe(
                            groupId, shard.group(groupId), reportsNotFound, operations & ~hidden)),
                error -> callback.accept(errorResult(groupId, error))),
        all -> responder.send(new DescribeGroups.Response(0, all)));
  }

  private static DescribedGroup describe(
      String groupId, @Nullable Group found, boolean reportsNotFound, int operations) {
    if (!(found instanceof ClassicGroup group)) {
      return reportsNotFound
          ? errorResult(
              groupId,
              ErrorCode.GROUP_ID_NOT_FOUND,
              "Group " + groupId + (found == null ? " not found." : " is not a classic group."),
              ClassicGroupState.DEAD.text(),
              AuthorizedOperations.OMITTED)
          : errorResult(groupId, ErrorCode.NONE, null, ClassicGroupState.DEAD.text(), operations);
    }
    PersistedClassicGroup snapshot = group.describe();
    boolean stable = group.state() == ClassicGroupState.STABLE;
    String protocol = stable ? snapshot.protocolName() : null;
    List<DescribedGroupMember> members =
        snapshot.members().stream()
            .map(member ->
                new DescribedGroupMember(
                    member.memberId(),
                    member.instanceId(),
                    member.clientId(),
                    member.clientHost(),
                    stable ? member.subscription() : Bytes.EMPTY,
                    stable ? member.assignment() : Bytes.EMPTY))
            .toList();
    return new DescribedGroup(
        ErrorCode.NONE.code(),
        null,
        groupId,
        group.state().text(),
        snapshot.protocolType(),
        protocol == null ? "" : protocol,
        members,
        operations);
  }

  private static DescribedGroup errorResult(String groupId, ErrorCode error) {
    return errorResult(groupId, error, null, "", AuthorizedOperations.OMITTED);
  }

  private static DescribedGroup errorResult(
      String groupId, ErrorCode error, @Nullable String message, String state, int operations) {
    return new DescribedGroup(error.code(), message, groupId, state, "", "", List.of(), operations);
  }
}
