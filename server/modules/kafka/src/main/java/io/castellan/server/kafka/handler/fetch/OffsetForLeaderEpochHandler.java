package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetForLeaderEpoch;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.replication.core.LeaderEpochEndOffset;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles OffsetForLeaderEpoch: returns the end offset of a leader epoch, so that a follower or
 * consumer can detect log truncation (KIP-101, KIP-279, KIP-320).
 *
 * <p>Versions 0 to 4. Version 1 also returns the epoch that was found. Version 2 adds the client's
 * current leader epoch. An unknown epoch gets -1 for both epoch and offset.
 *
 * <p>A follower responds only to its own leader, which asks for the current epoch to learn where
 * the follower's log ends.
 */
public final class OffsetForLeaderEpochHandler
    implements KafkaApiHandler<OffsetForLeaderEpoch.Request, OffsetForLeaderEpoch.Response> {
  private final LocalPartitionLookup partitions;

  public OffsetForLeaderEpochHandler(
      HostedPartitionRegistry registry, ClusterMetadataLookup cluster) {
    this.partitions = new LocalPartitionLookup(registry, cluster);
  }

  @Override
  public void handle(
      RequestContext context,
      OffsetForLeaderEpoch.Request request,
      KafkaRequestResponder<OffsetForLeaderEpoch.Response> responder) {
    List<OffsetForLeaderEpoch.Response.OffsetForLeaderTopicResult> topics =
        new ArrayList<>(request.topics().size());
    for (OffsetForLeaderEpoch.Request.OffsetForLeaderTopic topic : request.topics()) {
      List<OffsetForLeaderEpoch.Response.EpochEndOffset> ends =
          new ArrayList<>(topic.partitions().size());
      boolean allowed =
          (context.authorizeClusterWithoutLogging(KafkaAclOperation.CLUSTER_ACTION)
                  && !context.isBarredFrom(topic.topic()))
              || context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic.topic());
      for (OffsetForLeaderEpoch.Request.OffsetForLeaderPartition requested : topic.partitions()) {
        ends.add(
            allowed
                ? endOffsetForEpoch(request.replicaId(), topic.topic(), requested)
                : new OffsetForLeaderEpoch.Response.EpochEndOffset(
                    ErrorCode.TOPIC_AUTHORIZATION_FAILED.code(), requested.partition(), -1, -1));
      }
      topics.add(new OffsetForLeaderEpoch.Response.OffsetForLeaderTopicResult(topic.topic(), ends));
    }
    responder.send(new OffsetForLeaderEpoch.Response(0, topics));
  }

  private OffsetForLeaderEpoch.Response.EpochEndOffset endOffsetForEpoch(
      int replicaId,
      String topic,
      OffsetForLeaderEpoch.Request.OffsetForLeaderPartition requested) {
    LocalPartitionLookup.Result found =
        partitions.findForReplica(
            topic, requested.partition(), replicaId, requested.currentLeaderEpoch());
    ErrorCode error =
        found.partition() == null
            ? partitions.errorInEpoch(
                found, topic, requested.partition(), requested.currentLeaderEpoch())
            : found.partition().role().checkLeaderEpoch(requested.currentLeaderEpoch());
    if (found.partition() == null || error != ErrorCode.NONE) {
      return new OffsetForLeaderEpoch.Response.EpochEndOffset(
          error.code(), requested.partition(), -1, -1);
    }
    if (found.partition().role().follows(replicaId, requested.leaderEpoch())) {
      LeaderEpochEndOffset last = found.partition().logEnd();
      ErrorCode damage =
          found.partition().isIncomplete() ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.NONE;
      return new OffsetForLeaderEpoch.Response.EpochEndOffset(
          damage.code(), requested.partition(), last.epoch(), last.endOffset());
    }
    LeaderEpochFileCache.Entry end =
        found.partition().view().endOffsetForEpoch(requested.leaderEpoch());
    return new OffsetForLeaderEpoch.Response.EpochEndOffset(
        ErrorCode.NONE.code(), requested.partition(), end.epoch(), end.startOffset());
  }
}
