package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.CommitOffsetsRequest;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.handler.TopicNameOrId;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;

/**
 * Handles OffsetCommit: stores a group's offsets and responds once they are in the log.
 *
 * <p>Versions 0 to 10. Version 0 stores offsets in ZooKeeper. Version 1 may carry a commit
 * timestamp, and versions 2 to 4 a retention time. From version 9 members of consumer groups
 * (KIP-848) can commit, and version 10 uses topic IDs. The empty group ID can have offsets but no
 * members; it is the default of Java consumers before Kafka 2.2.
 */
public final class OffsetCommitHandler
    implements KafkaApiHandler<OffsetCommit.Request, OffsetCommit.Response> {
  private static final int EPOCHS_SINCE = 9;
  private static final int IDS_SINCE = 10;
  private static final long UNSET = -1;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;
  private final Supplier<ClusterImage> cluster;
  private final Clock clock;
  private final LegacyZkOffsetsHandler zkOffsets;

  /**
   * Creates the handler.
   *
   * @param zooKeeper the offset store for version 0
   * @param maxMetadataBytes the value of {@code offset.metadata.max.bytes}
   */
  public OffsetCommitHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups,
      Supplier<ClusterImage> cluster,
      Clock clock,
      LegacyZkOffsetStorage zooKeeper,
      int maxMetadataBytes) {
    this.groups = groups;
    this.cluster = cluster;
    this.clock = clock;
    this.zkOffsets = new LegacyZkOffsetsHandler(zooKeeper, cluster, maxMetadataBytes);
  }

  @Override
  public void handle(
      RequestContext context,
      OffsetCommit.Request request,
      KafkaRequestResponder<OffsetCommit.Response> responder) {
    if (context.version() == 0) {
      zkOffsets.commit(context, request, responder);
      return;
    }
    boolean byId = context.version() >= IDS_SINCE;
    ClusterImage image = cluster.get();
    long nowMs = clock.wallClockMs();
    List<ErrorCode> errors = new ArrayList<>();
    List<CommitOffsetsRequest.Offset> offsets = new ArrayList<>();
    for (OffsetCommit.Request.Topic topic : request.topics()) {
      TopicNameOrId topicRef = TopicNameOrId.of(image, byId, topic.name(), topic.topicId());
      ErrorCode authorizationError = authorize(context, request.groupId(), topicRef);
      for (OffsetCommit.Request.Partition partition : topic.partitions()) {
        ErrorCode error =
            authorizationError == ErrorCode.NONE
                ? topicRef.check(image, partition.partitionIndex())
                : authorizationError;
        errors.add(error);
        if (error == ErrorCode.NONE) {
          offsets.add(
              new CommitOffsetsRequest.Offset(
                  new TopicPartition(topicRef.nameOrEmpty(), partition.partitionIndex()),
                  toCommittedOffset(partition, request.retentionTimeMs(), nowMs)));
        }
      }
    }
    if (offsets.isEmpty() && errors.contains(ErrorCode.GROUP_AUTHORIZATION_FAILED)) {
      responder.send(encode(request, errors));
      return;
    }
    CommitOffsetsRequest commit =
        new CommitOffsetsRequest(
            new OffsetCommitterIdentity(
                request.memberId(),
                request.groupInstanceId(),
                request.generationIdOrMemberEpoch(),
                false,
                context.version() >= EPOCHS_SINCE),
            null,
            offsets);
    groups.submitBrief(
        request.groupId(),
        (shard, shardNowMs, out) ->
            shard.commit(
                request.groupId(),
                commit,
                committed -> responder.send(encode(request, merge(errors, committed))),
                shardNowMs,
                out),
        error ->
            responder.send(
                encode(request, merge(errors, Collections.nCopies(offsets.size(), error)))));
  }

  private static ErrorCode authorize(RequestContext context, String groupId, TopicNameOrId topic) {
    if (!context.authorizeGroup(KafkaAclOperation.READ, groupId)) {
      return ErrorCode.GROUP_AUTHORIZATION_FAILED;
    }
    String name = topic.name();
    return name == null || context.authorizeTopic(KafkaAclOperation.READ, name)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private static CommittedOffset toCommittedOffset(
      OffsetCommit.Request.Partition partition, long retentionTimeMs, long nowMs) {
    String metadata = partition.committedMetadata();
    long commitTimeMs = partition.commitTimestamp() == UNSET ? nowMs : partition.commitTimestamp();
    return new CommittedOffset(
        partition.committedOffset(),
        partition.committedLeaderEpoch(),
        metadata == null ? "" : metadata,
        commitTimeMs,
        retentionTimeMs == UNSET ? UNSET : commitTimeMs + retentionTimeMs);
  }

  /**
   * Returns one error code per partition: the validation error if there is one, and otherwise the
   * group coordinator's result for the commit.
   */
  public static List<ErrorCode> merge(List<ErrorCode> checked, List<ErrorCode> committed) {
    List<ErrorCode> merged = new ArrayList<>(checked.size());
    int next = 0;
    for (ErrorCode error : checked) {
      merged.add(error == ErrorCode.NONE ? committed.get(next++) : error);
    }
    return merged;
  }

  private static OffsetCommit.Response encode(
      OffsetCommit.Request request, List<ErrorCode> errors) {
    List<OffsetCommit.Response.Topic> topics = new ArrayList<>();
    int next = 0;
    for (OffsetCommit.Request.Topic topic : request.topics()) {
      List<OffsetCommit.Response.Partition> partitions = new ArrayList<>();
      for (OffsetCommit.Request.Partition partition : topic.partitions()) {
        partitions.add(
            new OffsetCommit.Response.Partition(
                partition.partitionIndex(), errors.get(next++).code()));
      }
      topics.add(new OffsetCommit.Response.Topic(topic.name(), topic.topicId(), partitions));
    }
    return new OffsetCommit.Response(0, topics);
  }
}
