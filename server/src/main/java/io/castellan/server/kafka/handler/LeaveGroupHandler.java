package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.LeaveGroup;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.shard.KeyedShards;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles LeaveGroup: a member leaves a classic group, or an admin client removes members.
 *
 * <p>Versions 0 to 5. Before version 3 the request has one member, whose error is the top-level
 * error. From version 3 it has a list of members with one error each.
 */
public final class LeaveGroupHandler implements Handler<LeaveGroup.Request, LeaveGroup.Response> {
  private static final int LIST_SINCE = 3;

  private final KeyedShards<GroupShard> groups;

  public LeaveGroupHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context, LeaveGroup.Request request, Answer<LeaveGroup.Response> answer) {
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      answer.send(
          new LeaveGroup.Response(0, ErrorCode.GROUP_AUTHORIZATION_FAILED.code(), List.of()));
      return;
    }
    if (request.groupId().isEmpty()) {
      answer.send(new LeaveGroup.Response(0, ErrorCode.INVALID_GROUP_ID.code(), List.of()));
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
          Outcomes<ErrorCode> outcomes =
              new Outcomes<>(
                  members.size(),
                  errors ->
                      answer.send(
                          single
                              ? new LeaveGroup.Response(0, errors.get(0).code(), List.of())
                              : encode(members, errors)));
          for (int i = 0; i < members.size(); i++) {
            int place = i;
            LeaveGroup.Request.MemberIdentity member = members.get(i);
            shard
                .classic()
                .leave(
                    request.groupId(),
                    member.memberId(),
                    member.groupInstanceId(),
                    error -> outcomes.set(place, error),
                    nowMs,
                    out);
          }
        },
        error -> answer.send(new LeaveGroup.Response(0, error.code(), List.of())));
  }

  private static LeaveGroup.Response encode(
      List<LeaveGroup.Request.MemberIdentity> members, List<ErrorCode> errors) {
    List<LeaveGroup.Response.MemberResponse> outcome = new ArrayList<>();
    for (int i = 0; i < members.size(); i++) {
      outcome.add(
          new LeaveGroup.Response.MemberResponse(
              members.get(i).memberId(), members.get(i).groupInstanceId(), errors.get(i).code()));
    }
    return new LeaveGroup.Response(0, ErrorCode.NONE.code(), outcome);
  }
}
