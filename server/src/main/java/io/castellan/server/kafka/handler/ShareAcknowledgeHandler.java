package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareAcknowledge;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.share.Acknowledgement;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.sharehost.ShareLeaders;
import io.castellan.server.kafka.sharehost.ShareSessions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles ShareAcknowledge: a share group member acknowledges records that it has acquired
 * (KIP-932).
 *
 * <p>Versions 1 and 2. Version 2 lets a member renew its acquisition locks (KIP-1222). The share
 * session must have been opened by a ShareFetch; epoch -1 closes it.
 */
public final class ShareAcknowledgeHandler
    implements Handler<ShareAcknowledge.Request, ShareAcknowledge.Response> {
  private final PartitionLookup partitions;
  private final ShareLeaders leaders;
  private final ShareSessions sessions;

  /**
   * Creates the handler.
   *
   * @param table the partitions that this broker hosts
   * @param cluster looks up the other partitions
   * @param leaders manages the share partitions
   * @param sessions the broker's share sessions
   */
  public ShareAcknowledgeHandler(
      PartitionTable table, ClusterLookup cluster, ShareLeaders leaders, ShareSessions sessions) {
    this.partitions = new PartitionLookup(table, cluster);
    this.leaders = leaders;
    this.sessions = sessions;
  }

  @Override
  public void handle(
      RequestContext context,
      ShareAcknowledge.Request request,
      Answer<ShareAcknowledge.Response> answer) {
    String groupId = request.groupId();
    String memberId = request.memberId();
    int epoch = request.shareSessionEpoch();
    if (groupId == null || memberId == null) {
      answer.send(failed(ErrorCode.INVALID_REQUEST));
      return;
    }
    if (!context.mayWithGroup(Operation.READ, groupId)) {
      answer.send(failed(ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    ErrorCode error =
        epoch == ShareSessions.FIRST
            ? ErrorCode.INVALID_SHARE_SESSION_EPOCH
            : epoch == ShareSessions.LAST
                ? sessions.whenLost(groupId, memberId) == null
                    ? ErrorCode.SHARE_SESSION_NOT_FOUND
                    : ErrorCode.NONE
                : sessions.go(groupId, memberId, epoch, List.of(), List.of()).error();
    if (error != ErrorCode.NONE) {
      answer.send(failed(error));
      return;
    }
    ShareMember member = new ShareMember(partitions, leaders, sessions, context, groupId, memberId);
    member.acknowledge(
        decode(groupId, request),
        request.isRenewAck(),
        outcomes -> {
          if (epoch == ShareSessions.LAST) {
            member.endSession();
          }
          answer.send(response(context, member, outcomes));
        });
  }

  private static Map<ShareKey, List<Acknowledgement>> decode(
      String groupId, ShareAcknowledge.Request request) {
    Map<ShareKey, List<Acknowledgement>> all = new LinkedHashMap<>();
    for (ShareAcknowledge.Request.AcknowledgeTopic topic : request.topics()) {
      for (ShareAcknowledge.Request.AcknowledgePartition partition : topic.partitions()) {
        all.put(
            new ShareKey(groupId, topic.topicId(), partition.partitionIndex()),
            partition.acknowledgementBatches().stream()
                .map(
                    batch ->
                        new Acknowledgement(
                            batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                .toList());
      }
    }
    return all;
  }

  private ShareAcknowledge.Response response(
      RequestContext context, ShareMember member, Map<ShareKey, ErrorCode> outcomes) {
    LeaderHints hints = new LeaderHints(partitions, context.listenerName(), true);
    Map<Uuid, List<ShareAcknowledge.Response.PartitionData>> topics = new LinkedHashMap<>();
    outcomes.forEach(
        (key, error) -> {
          ClusterLookup.Leader leader = leader(hints, key, error);
          topics
              .computeIfAbsent(key.topicId(), id -> new ArrayList<>())
              .add(
                  new ShareAcknowledge.Response.PartitionData(
                      key.partition(),
                      error.code(),
                      null,
                      leader == null
                          ? new ShareAcknowledge.Response.LeaderIdAndEpoch(0, 0)
                          : new ShareAcknowledge.Response.LeaderIdAndEpoch(
                              leader.id(), leader.leaderEpoch())));
        });
    return new ShareAcknowledge.Response(
        0,
        ErrorCode.NONE.code(),
        null,
        leaders.settings(member.groupId()).lockMs(),
        topics.entrySet().stream()
            .map(
                topic ->
                    new ShareAcknowledge.Response.TopicResponse(topic.getKey(), topic.getValue()))
            .toList(),
        hints.endpoints(ShareAcknowledge.Response.NodeEndpoint::new));
  }

  private ClusterLookup.@org.jspecify.annotations.Nullable Leader leader(
      LeaderHints hints, ShareKey key, ErrorCode error) {
    String topic =
        error == ErrorCode.NOT_LEADER_OR_FOLLOWER
            ? partitions.topicName(true, "", key.topicId())
            : null;
    return topic == null ? null : hints.leader(topic, key.partition());
  }

  private static ShareAcknowledge.Response failed(ErrorCode error) {
    return new ShareAcknowledge.Response(0, error.code(), null, 0, List.of(), List.of());
  }
}
