package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.ShardRuntime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Handles JoinGroup: a member joins or rejoins a classic group. The response is sent when the join
 * phase of the rebalance ends.
 *
 * <p>Versions 0 to 9. In version 0 the session timeout is also the rebalance timeout. From version
 * 4 a new member must first obtain a member ID (KIP-394). Version 5 adds static membership
 * (KIP-345). From version 9 a rejoining static leader may skip the assignment (KIP-814).
 */
public final class JoinGroupHandler implements Handler<JoinGroup.Request, JoinGroup.Response> {
  private static final int REBALANCE_TIMEOUT_SINCE = 1;
  private static final int MEMBER_ID_REQUIRED_SINCE = 4;
  private static final int NULLABLE_PROTOCOL_SINCE = 7;
  private static final int SKIP_ASSIGNMENT_SINCE = 9;

  /**
   * Limits memory use, because a member's protocols are kept for its lifetime. Real clients send
   * only a few.
   */
  private static final int MAX_PROTOCOLS = 256;

  private final KeyedShards<GroupShard> groups;

  public JoinGroupHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context, JoinGroup.Request request, Answer<JoinGroup.Response> answer) {
    short version = context.version();
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      JoinResult denied =
          JoinResult.refused(ErrorCode.GROUP_AUTHORIZATION_FAILED, request.memberId());
      answer.send(encode(denied, version));
      return;
    }
    if (request.protocols().size() > MAX_PROTOCOLS) {
      answer.reject(
          "The request offers more than "
              + MAX_PROTOCOLS
              + " protocols. Configure fewer assignors.");
      return;
    }
    JoinRequest join = decode(context, request);
    ShardRuntime.Task<GroupShard> task =
        (shard, nowMs, out) -> {
          // the frame counts against the memory limit while queued, but not during a join that may
          // wait for minutes
          context.releaseFrame();
          shard
              .classic()
              .join(
                  request.groupId(),
                  join,
                  result -> answer.send(encode(result, version)),
                  nowMs,
                  out);
        };
    Consumer<ErrorCode> refused =
        error -> answer.send(encode(JoinResult.refused(error, request.memberId()), version));
    if (request.groupInstanceId() == null) {
      // most joins only wait for the other members
      groups.submitBrief(request.groupId(), task, refused);
    } else {
      // a static member's join may write the whole group's metadata
      groups.submit(request.groupId(), task, refused);
    }
  }

  private static JoinRequest decode(RequestContext context, JoinGroup.Request request) {
    short version = context.version();
    List<Protocol> protocols = new ArrayList<>(request.protocols().size());
    for (JoinGroup.Request.Protocol protocol : request.protocols()) {
      protocols.add(new Protocol(protocol.name(), protocol.metadata()));
    }
    return new JoinRequest(
        request.memberId(),
        request.groupInstanceId(),
        context.clientId(),
        context.connection().clientHost(),
        request.sessionTimeoutMs(),
        version < REBALANCE_TIMEOUT_SINCE
            ? request.sessionTimeoutMs()
            : request.rebalanceTimeoutMs(),
        request.protocolType(),
        protocols,
        version >= MEMBER_ID_REQUIRED_SINCE,
        version >= SKIP_ASSIGNMENT_SINCE);
  }

  private static JoinGroup.Response encode(JoinResult result, short version) {
    String protocolName = result.protocolName();
    if (protocolName == null && version < NULLABLE_PROTOCOL_SINCE) {
      protocolName = "";
    }
    List<JoinGroup.Response.Member> members = new ArrayList<>(result.members().size());
    for (JoinResult.JoinedMember member : result.members()) {
      // empty except for the group leader
      members.add(
          new JoinGroup.Response.Member(member.memberId(), member.instanceId(), member.metadata()));
    }
    ErrorCode error = result.error();
    return new JoinGroup.Response(
        0,
        error.code(),
        result.generation(),
        result.protocolType(),
        protocolName,
        result.leaderId(),
        result.skipAssignment(),
        result.memberId(),
        members);
  }
}
