package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles LeaveGroup: a member leaves a classic group, or an admin client removes members.
 *
 * <p>Versions 0 to 5. Before version 3 the request has one member, whose error is the top-level
 * error. From version 3 it has a list of members with one error each.
 */
public final class LeaveGroupHandler
    implements KafkaApiHandler<LeaveGroup.Request, LeaveGroup.Response> {
  private static final int LIST_SINCE = 3;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public LeaveGroupHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      LeaveGroup.Request request,
      KafkaRequestResponder<LeaveGroup.Response> responder) {
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      responder.send(
          new LeaveGroup.Response(0, ErrorCode.GROUP_AUTHORIZATION_FAILED.code(), List.of()));
      return;
    }
    if (request.groupId().isEmpty()) {
      responder.send(new LeaveGroup.Response(0, ErrorCode.INVALID_GROUP_ID.code(), List.of()));
      return;
    }
    boolean single = context.version() < LIST_SINCE;
    List<LeaveGroup.Request.MemberIdentity> members =
        single
            ? List.of(new LeaveGroup.Request.MemberIdentity(request.memberId(), null, null))
            : request.members();
    groups.submit(
        request.groupId(),
        (shard, nowMs, out) -> {
          OrderedAsyncResultCollector<ErrorCode> outcomes =
              new OrderedAsyncResultCollector<>(
                  members.size(),
                  errors ->
                      responder.send(
                          single
                              ? new LeaveGroup.Response(0, errors.get(0).code(), List.of())
                              : encode(members, errors)));
          for (int i = 0; i < members.size(); i++) {
            int resultIndex = i;
            LeaveGroup.Request.MemberIdentity member = members.get(i);
            shard
                .classic()
                .leave(
                    request.groupId(),
                    member.memberId(),
                    member.groupInstanceId(),
                    error -> outcomes.set(resultIndex, error),
                    nowMs,
                    out);
          }
        },
        error -> responder.send(new LeaveGroup.Response(0, error.code(), List.of())));
  }

  private static LeaveGroup.Response encode(
      List<LeaveGroup.Request.MemberIdentity> members, List<ErrorCode> errors) {
    List<LeaveGroup.Response.MemberResponse> memberResponses = new ArrayList<>();
    for (int i = 0; i < members.size(); i++) {
      memberResponses.add(
          new LeaveGroup.Response.MemberResponse(
              members.get(i).memberId(), members.get(i).groupInstanceId(), errors.get(i).code()));
    }
    return new LeaveGroup.Response(0, ErrorCode.NONE.code(), memberResponses);
  }
}
