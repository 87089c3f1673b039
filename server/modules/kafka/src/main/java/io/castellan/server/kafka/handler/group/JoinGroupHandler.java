package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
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
public final class JoinGroupHandler
    implements KafkaApiHandler<JoinGroup.Request, JoinGroup.Response> {
  private static final int REBALANCE_TIMEOUT_SINCE = 1;
  private static final int MEMBER_ID_REQUIRED_SINCE = 4;
  private static final int NULLABLE_PROTOCOL_SINCE = 7;
  private static final int SKIP_ASSIGNMENT_SINCE = 9;

  /**
   * The maximum number of protocols per member. It limits memory use, because a member's protocols
   * are kept for its lifetime. Real clients send only a few.
   */
  private static final int MAX_PROTOCOLS = 256;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public JoinGroupHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      JoinGroup.Request request,
      KafkaRequestResponder<JoinGroup.Response> responder) {
    short version = context.version();
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      ClassicJoinGroupResult denied =
          ClassicJoinGroupResult.forError(ErrorCode.GROUP_AUTHORIZATION_FAILED, request.memberId());
      responder.send(encode(denied, version));
      return;
    }
    if (request.protocols().size() > MAX_PROTOCOLS) {
      responder.reject(
          "The request offers more than "
              + MAX_PROTOCOLS
              + " protocols. Configure fewer assignors.");
      return;
    }
    ClassicJoinGroupRequest join = decode(context, request);
    CoordinatorRuntime.Task<GroupCoordinatorShard> task =
        (shard, nowMs, out) -> {
          // Release the request's buffer now. It counts against the request memory limit, and the
          // JoinGroup response may be delayed for minutes.
          context.releaseFrame();
          shard
              .classic()
              .join(
                  request.groupId(),
                  join,
                  result -> responder.send(encode(result, version)),
                  nowMs,
                  out);
        };
    Consumer<ErrorCode> onError =
        error ->
            responder.send(
                encode(ClassicJoinGroupResult.forError(error, request.memberId()), version));
    if (request.groupInstanceId() == null) {
      // A JoinGroup without a group instance ID does little work, because it usually just waits for
      // the other members. It may therefore run on the calling thread if the coordinator's lane is
      // idle.
      groups.submitBrief(request.groupId(), task, onError);
    } else {
      // A static member's JoinGroup may write the whole group's metadata, which is too slow to run
      // on the calling thread. It is therefore always queued on the coordinator's lane.
      groups.submit(request.groupId(), task, onError);
    }
  }

  private static ClassicJoinGroupRequest decode(RequestContext context, JoinGroup.Request request) {
    short version = context.version();
    List<JoinGroupProtocol> protocols = new ArrayList<>(request.protocols().size());
    for (JoinGroup.Request.Protocol protocol : request.protocols()) {
      protocols.add(new JoinGroupProtocol(protocol.name(), protocol.metadata()));
    }
    return new ClassicJoinGroupRequest(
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

  private static JoinGroup.Response encode(ClassicJoinGroupResult result, short version) {
    String protocolName = result.protocolName();
    if (protocolName == null && version < NULLABLE_PROTOCOL_SINCE) {
      protocolName = "";
    }
    List<JoinGroup.Response.Member> members = new ArrayList<>(result.members().size());
    for (ClassicJoinGroupResult.JoinedMember member : result.members()) {
      // The coordinator returns the member list only to the group leader; for other members it is
      // empty.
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
