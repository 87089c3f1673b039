package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.CommitRequest;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.ZooKeeperOffsets;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.shard.KeyedShards;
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
    implements Handler<OffsetCommit.Request, OffsetCommit.Response> {
  private static final int EPOCHS_SINCE = 9;
  private static final int IDS_SINCE = 10;
  private static final long UNSET = -1;

  private final KeyedShards<GroupShard> groups;
  private final Supplier<ClusterImage> cluster;
  private final Clock clock;
  private final OldOffsets oldOffsets;

  /**
   * Creates the handler.
   *
   * @param zooKeeper the offset store for version 0
   * @param maxMetadataBytes the value of {@code offset.metadata.max.bytes}
   */
  public OffsetCommitHandler(
      KeyedShards<GroupShard> groups,
      Supplier<ClusterImage> cluster,
      Clock clock,
      ZooKeeperOffsets zooKeeper,
      int maxMetadataBytes) {
    this.groups = groups;
    this.cluster = cluster;
    this.clock = clock;
    this.oldOffsets = new OldOffsets(zooKeeper, cluster, maxMetadataBytes);
  }

  @Override
  public void handle(
      RequestContext context, OffsetCommit.Request request, Answer<OffsetCommit.Response> answer) {
    if (context.version() == 0) {
      oldOffsets.commit(context, request, answer);
      return;
    }
    boolean byId = context.version() >= IDS_SINCE;
    ClusterImage image = cluster.get();
    long nowMs = clock.wallClockMs();
    List<ErrorCode> outcome = new ArrayList<>();
    List<CommitRequest.Offset> offsets = new ArrayList<>();
    for (OffsetCommit.Request.Topic topic : request.topics()) {
      TopicNaming naming = TopicNaming.of(image, byId, topic.name(), topic.topicId());
      ErrorCode denied = denied(context, request.groupId(), naming);
      for (OffsetCommit.Request.Partition partition : topic.partitions()) {
        ErrorCode error =
            denied == ErrorCode.NONE ? naming.check(image, partition.partitionIndex()) : denied;
        outcome.add(error);
        if (error == ErrorCode.NONE) {
          offsets.add(
              new CommitRequest.Offset(
                  new TopicPartition(naming.nameOrEmpty(), partition.partitionIndex()),
                  committed(partition, request.retentionTimeMs(), nowMs)));
        }
      }
    }
    if (offsets.isEmpty() && outcome.contains(ErrorCode.GROUP_AUTHORIZATION_FAILED)) {
      answer.send(encode(request, outcome));
      return;
    }
    CommitRequest commit =
        new CommitRequest(
            new Committer(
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
                committed -> answer.send(encode(request, merge(outcome, committed))),
                shardNowMs,
                out),
        error ->
            answer.send(
                encode(request, merge(outcome, Collections.nCopies(offsets.size(), error)))));
  }

  private static ErrorCode denied(RequestContext context, String groupId, TopicNaming topic) {
    if (!context.mayWithGroup(Operation.READ, groupId)) {
      return ErrorCode.GROUP_AUTHORIZATION_FAILED;
    }
    String name = topic.name();
    return name == null || context.mayWithTopic(Operation.READ, name)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private static CommittedOffset committed(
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

  /** Fills in the coordinator's results for the partitions that passed validation. */
  static List<ErrorCode> merge(List<ErrorCode> checked, List<ErrorCode> committed) {
    List<ErrorCode> merged = new ArrayList<>(checked.size());
    int next = 0;
    for (ErrorCode error : checked) {
      merged.add(error == ErrorCode.NONE ? committed.get(next++) : error);
    }
    return merged;
  }

  private static OffsetCommit.Response encode(
      OffsetCommit.Request request, List<ErrorCode> outcome) {
    List<OffsetCommit.Response.Topic> topics = new ArrayList<>();
    int next = 0;
    for (OffsetCommit.Request.Topic topic : request.topics()) {
      List<OffsetCommit.Response.Partition> partitions = new ArrayList<>();
      for (OffsetCommit.Request.Partition partition : topic.partitions()) {
        partitions.add(
            new OffsetCommit.Response.Partition(
                partition.partitionIndex(), outcome.get(next++).code()));
      }
      topics.add(new OffsetCommit.Response.Topic(topic.name(), topic.topicId(), partitions));
    }
    return new OffsetCommit.Response(0, topics);
  }
}
