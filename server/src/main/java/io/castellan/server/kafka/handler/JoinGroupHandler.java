package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ApiKey;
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
 * JoinGroup: a member of a classic group joins or rejoins; answered when the rebalance's join phase
 * ends.
 *
 * <p>Versions 0 to 9. Before 1 the rebalance timeout is the session timeout; from 4 on a new member
 * is given its id first (KIP-394); from 5 on static members (KIP-345); from 9 on a returning static
 * leader may keep the assignment (KIP-814).
 */
public final class JoinGroupHandler implements Handler<JoinGroup.Request, JoinGroup.Response> {
  private static final int REBALANCE_TIMEOUT_SINCE = 1;
  private static final int MEMBER_ID_REQUIRED_SINCE = 4;
  private static final int NULLABLE_PROTOCOL_SINCE = 7;
  private static final int SKIP_ASSIGNMENT_SINCE = 9;

  /** A member keeps its protocols for as long as it lives. Clients offer a handful. */
  private static final int MAX_PROTOCOLS = 256;

  private final KeyedShards<GroupShard> groups;

  /** Answers from the shards of this broker. */
  public JoinGroupHandler(KeyedShards<GroupShard> groups) {
    this.groups = groups;
  }

  @Override
  public ApiKey api() {
    return ApiKey.JOIN_GROUP;
  }

  @Override
  public Class<JoinGroup.Request> requestType() {
    return JoinGroup.Request.class;
  }

  @Override
  public Class<JoinGroup.Response> responseType() {
    return JoinGroup.Response.class;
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
          context.releaseFrame(); // it counts while it is queued, but a join may wait for minutes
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
      groups.submitBrief(request.groupId(), task, refused); // most joins only wait for the others
    } else {
      groups.submit(request.groupId(), task, refused); // may write down the whole group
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
    for (JoinResult.JoinedMember member : result.members()) { // nobody but the leader is told any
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
