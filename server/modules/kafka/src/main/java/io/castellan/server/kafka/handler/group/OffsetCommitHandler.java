package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.lane.Clock;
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
    OffsetCommitBatch batch =
        new OffsetCommitBatch(context, cluster, byId, request.groupId(), null);
    long nowMs = clock.wallClockMs();
    for (OffsetCommit.Request.Topic topic : request.topics()) {
      batch.addTopic(
          topic.name(),
          topic.topicId(),
          topic.partitions(),
          OffsetCommit.Request.Partition::partitionIndex,
          partition -> toCommittedOffset(partition, request.retentionTimeMs(), nowMs));
    }
    Runnable respond = () -> responder.send(encode(batch));
    if (batch.isEmpty() && batch.isGroupDenied()) {
      respond.run();
      return;
    }
    OffsetCommitterIdentity committer =
        new OffsetCommitterIdentity(
            request.memberId(),
            request.groupInstanceId(),
            request.generationIdOrMemberEpoch(),
            false,
            context.version() >= EPOCHS_SINCE);
    batch.commit(
        groups,
        committer,
        null,
        respond,
        error -> {
          batch.fail(error);
          respond.run();
        });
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

  private static OffsetCommit.Response encode(OffsetCommitBatch batch) {
    return new OffsetCommit.Response(
        0, batch.results(OffsetCommit.Response.Partition::new, OffsetCommit.Response.Topic::new));
  }
}
