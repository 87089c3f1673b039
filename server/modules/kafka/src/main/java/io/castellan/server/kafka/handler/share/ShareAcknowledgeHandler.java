package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ShareAcknowledge;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.CurrentLeaderHintCollector;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.share.partition.AcknowledgementBatch;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.SharePartitionManager;
import io.castellan.server.kafka.share.runtime.ShareSessionCache;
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
    implements KafkaApiHandler<ShareAcknowledge.Request, ShareAcknowledge.Response> {
  private final LocalPartitionLookup partitions;
  private final SharePartitionManager sharePartitionManager;
  private final ShareSessionCache sessions;

  /**
   * Creates the handler.
   *
   * @param registry the partitions that this broker hosts
   * @param cluster looks up the other partitions
   * @param sharePartitionManager manages the share partitions
   * @param sessions the broker's share sessions
   */
  public ShareAcknowledgeHandler(
      HostedPartitionRegistry registry,
      ClusterMetadataLookup cluster,
      SharePartitionManager sharePartitionManager,
      ShareSessionCache sessions) {
    this.partitions = new LocalPartitionLookup(registry, cluster);
    this.sharePartitionManager = sharePartitionManager;
    this.sessions = sessions;
  }

  @Override
  public void handle(
      RequestContext context,
      ShareAcknowledge.Request request,
      KafkaRequestResponder<ShareAcknowledge.Response> responder) {
    String groupId = request.groupId();
    String memberId = request.memberId();
    int epoch = request.shareSessionEpoch();
    if (groupId == null) {
      responder.send(invalid("Invalid group id in the request."));
      return;
    }
    if (!context.authorizeGroup(KafkaAclOperation.READ, groupId)) {
      responder.send(errorResponse(ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    if (memberId == null || memberId.isEmpty()) {
      responder.send(invalid("Invalid member id in the request."));
      return;
    }
    ErrorCode error =
        epoch == ShareSessionCache.INITIAL_EPOCH
            ? ErrorCode.INVALID_SHARE_SESSION_EPOCH
            : epoch == ShareSessionCache.FINAL_EPOCH
                ? sessions.onDisconnect(groupId, memberId) == null
                    ? ErrorCode.SHARE_SESSION_NOT_FOUND
                    : ErrorCode.NONE
                : sessions.update(groupId, memberId, epoch, List.of(), List.of()).error();
    if (error != ErrorCode.NONE) {
      responder.send(errorResponse(error));
      return;
    }
    ShareSessionRequestProcessor member =
        new ShareSessionRequestProcessor(
            partitions, sharePartitionManager, sessions, context, groupId, memberId);
    member.acknowledge(
        decode(groupId, request),
        request.isRenewAck(),
        outcomes -> {
          if (epoch == ShareSessionCache.FINAL_EPOCH) {
            member.endSession();
          }
          responder.send(response(member, outcomes));
        });
  }

  private static Map<SharePartitionKey, List<AcknowledgementBatch>> decode(
      String groupId, ShareAcknowledge.Request request) {
    Map<SharePartitionKey, List<AcknowledgementBatch>> all = new LinkedHashMap<>();
    for (ShareAcknowledge.Request.AcknowledgeTopic topic : request.topics()) {
      for (ShareAcknowledge.Request.AcknowledgePartition partition : topic.partitions()) {
        all.put(
            new SharePartitionKey(groupId, topic.topicId(), partition.partitionIndex()),
            partition.acknowledgementBatches().stream()
                .map(batch ->
                    new AcknowledgementBatch(
                        batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                .toList());
      }
    }
    return all;
  }

  private ShareAcknowledge.Response response(
      ShareSessionRequestProcessor member, Map<SharePartitionKey, AcknowledgeResult> outcomes) {
    CurrentLeaderHintCollector hints = member.newLeaderHints();
    Map<Uuid, List<ShareAcknowledge.Response.PartitionData>> topics = new LinkedHashMap<>();
    outcomes.forEach((key, outcome) -> {
      ErrorCode error = outcome.error();
      int noLeader = error == ErrorCode.NOT_LEADER_OR_FOLLOWER ? -1 : 0;
      ClusterMetadataLookup.Leader leader = leader(hints, key, error);
      topics
          .computeIfAbsent(key.topicId(), id -> new ArrayList<>())
          .add(
              new ShareAcknowledge.Response.PartitionData(
                  key.partition(),
                  error.code(),
                  outcome.message(),
                  leader == null
                      ? new ShareAcknowledge.Response.LeaderIdAndEpoch(noLeader, noLeader)
                      : new ShareAcknowledge.Response.LeaderIdAndEpoch(
                          leader.id(), leader.leaderEpoch())));
    });
    return new ShareAcknowledge.Response(
        0,
        ErrorCode.NONE.code(),
        null,
        sharePartitionManager.config(member.groupId()).lockDurationMs(),
        topics.entrySet().stream()
            .map(topic ->
                new ShareAcknowledge.Response.TopicResponse(topic.getKey(), topic.getValue()))
            .toList(),
        hints.endpoints(ShareAcknowledge.Response.NodeEndpoint::new));
  }

  private ClusterMetadataLookup.@org.jspecify.annotations.Nullable Leader leader(
      CurrentLeaderHintCollector hints, SharePartitionKey key, ErrorCode error) {
    String topic =
        error == ErrorCode.NOT_LEADER_OR_FOLLOWER
            ? partitions.topicName(true, "", key.topicId())
            : null;
    return topic == null ? null : hints.leader(topic, key.partition());
  }

  private static ShareAcknowledge.Response errorResponse(ErrorCode error) {
    return new ShareAcknowledge.Response(0, error.code(), null, 0, List.of(), List.of());
  }

  private static ShareAcknowledge.Response invalid(String message) {
    return new ShareAcknowledge.Response(
        0, ErrorCode.INVALID_REQUEST.code(), message, 0, List.of(), List.of());
  }
}
