package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.RequestDeduplicator;
import io.castellan.server.kafka.handler.group.GroupRouter;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.share.coordinator.SharePartitionStateSummary;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.PartitionHighWatermarkLookup;
import io.castellan.server.kafka.share.runtime.ShareStatePersister;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Handles DescribeShareGroupOffsets: returns share groups' start offsets and lag (KIP-932). A
 * partition that the group has not initialized gets offset -1, also if the group does not exist.
 *
 * <p>Versions 0 and 1. Version 1 adds the lag (KIP-1226).
 */
public final class DescribeShareGroupOffsetsHandler
    implements KafkaApiHandler<
        DescribeShareGroupOffsets.Request, DescribeShareGroupOffsets.Response> {
  private final GroupRouter<ShareGroup> groups;
  private final Supplier<ClusterImage> cluster;
  private final ShareStatePersister store;
  private final PartitionHighWatermarkLookup endOffsets;

  /** A partition to describe. The topic ID is zero if the topic is unknown or unauthorized. */
  private record RequestedPartition(
      String topic, Uuid topicId, int partition, boolean authorized, boolean initialized) {}

  /**
   * Creates the handler.
   *
   * @param shards this broker's group coordinator shards
   * @param cluster supplies the current cluster image
   * @param store holds the groups' offsets
   * @param endOffsets fetches the partitions' end offsets
   */
  public DescribeShareGroupOffsetsHandler(
      CoordinatorRouter<GroupCoordinatorShard> shards,
      Supplier<ClusterImage> cluster,
      ShareStatePersister store,
      PartitionHighWatermarkLookup endOffsets) {
    this.groups = GroupRouter.ofShareGroups(shards);
    this.cluster = cluster;
    this.store = store;
    this.endOffsets = endOffsets;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeShareGroupOffsets.Request request,
      KafkaRequestResponder<DescribeShareGroupOffsets.Response> responder) {
    RequestDeduplicator<DescribeShareGroupOffsets.Request.Group> deduplicator =
        RequestDeduplicator.of(
            request.groups(), group -> group.topics() == null ? group.groupId() : null);
    List<DescribeShareGroupOffsets.Request.Group> requested = deduplicator.distinct();
    OrderedAsyncResultCollector<DescribeShareGroupOffsets.Response.Group> outcomes =
        new OrderedAsyncResultCollector<>(
            requested.size(),
            all ->
                responder.send(
                    new DescribeShareGroupOffsets.Response(0, deduplicator.expand(context, all))));
    for (int i = 0; i < requested.size(); i++) {
      int resultIndex = i;
      DescribeShareGroupOffsets.Request.Group group = requested.get(i);
      if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, group.groupId())) {
        outcomes.set(
            resultIndex, errorResult(group.groupId(), ErrorCode.GROUP_AUTHORIZATION_FAILED));
        continue;
      }
      Consumer<Map<Uuid, Set<Integer>>> onFound =
          initialized ->
              describe(
                  group.groupId(),
                  requestedPartitions(group, initialized, context),
                  new ShareCoordinatorWait(context),
                  entry -> outcomes.set(resultIndex, entry));
      groups.submit(
          group.groupId(),
          false,
          (shareGroup, nowMs, out) -> out.respond(onFound, shareGroup.initializedPartitions()),
          (error, message) -> {
            if (error == ErrorCode.GROUP_ID_NOT_FOUND) {
              onFound.accept(Map.of());
            } else {
              outcomes.set(resultIndex, errorResult(group.groupId(), error));
            }
          });
    }
  }

  /** Returns the requested partitions, or all initialized ones if the request lists no topics. */
  private List<RequestedPartition> requestedPartitions(
      DescribeShareGroupOffsets.Request.Group group,
      Map<Uuid, Set<Integer>> initialized,
      RequestContext context) {
    ClusterImage image = cluster.get();
    List<RequestedPartition> requested = new ArrayList<>();
    List<DescribeShareGroupOffsets.Request.Topic> topics = group.topics();
    if (topics == null) {
      initialized.forEach((topicId, partitions) -> {
        TopicImage topic = image.topic(topicId);
        String name = topic == null ? null : topic.name();
        if (name != null && context.canDescribe(ResourceType.TOPIC, name)) {
          partitions.forEach(partitionIndex ->
              requested.add(new RequestedPartition(name, topicId, partitionIndex, true, true)));
        }
      });
      return requested;
    }
    for (DescribeShareGroupOffsets.Request.Topic topic : topics) {
      TopicImage existing = image.topic(topic.topicName());
      boolean authorized = context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic.topicName());
      Uuid id = existing == null || !authorized ? Uuid.ZERO : existing.id();
      topic
          .partitions()
          .forEach(partitionIndex ->
              requested.add(
                  new RequestedPartition(
                      topic.topicName(),
                      id,
                      partitionIndex,
                      authorized,
                      initialized.getOrDefault(id, Set.of()).contains(partitionIndex))));
    }
    return requested;
  }

  private void describe(
      String groupId,
      List<RequestedPartition> requested,
      ShareCoordinatorWait wait,
      Consumer<DescribeShareGroupOffsets.Response.Group> responder) {
    OrderedAsyncResultCollector<DescribeShareGroupOffsets.Response.Partition> outcomes =
        new OrderedAsyncResultCollector<>(
            requested.size(),
            all -> {
              boolean unavailable =
                  all.stream()
                      .map(partition -> ErrorCode.forCode(partition.errorCode()))
                      .anyMatch(ShareStatePersister::isUnavailable);
              if (!unavailable
                  || !wait.retry(() -> describe(groupId, requested, wait, responder))) {
                responder.accept(encode(groupId, requested, all));
              }
            });
    for (int i = 0; i < requested.size(); i++) {
      int resultIndex = i;
      RequestedPartition entry = requested.get(i);
      if (!entry.initialized) {
        // As in Apache Kafka, an unknown topic has no start offset but is not an error.
        ErrorCode error = entry.authorized ? ErrorCode.NONE : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
        outcomes.set(resultIndex, encode(entry, error, SharePartitionStateSummary.NONE, -1));
        continue;
      }
      store.summary(
          new SharePartitionKey(groupId, entry.topicId, entry.partition),
          (error, summary) -> {
            if (error != ErrorCode.NONE || summary.startOffset() < 0) {
              outcomes.set(resultIndex, encode(entry, error, summary, -1));
            } else {
              endOffsets.find(
                  new TopicPartition(entry.topic, entry.partition),
                  end -> outcomes.set(resultIndex, encode(entry, error, summary, end)));
            }
          });
    }
  }

  /**
   * Encodes one partition's result.
   *
   * @param end the partition's end offset, or -1 if unknown
   */
  private static DescribeShareGroupOffsets.Response.Partition encode(
      RequestedPartition entry, ErrorCode error, SharePartitionStateSummary summary, long end) {
    // Apache Kafka counts deleted records here too, so the range starts at 0.
    long lag =
        end < 0 || summary.deliveryCompleteCount() < 0
            ? -1
            : Position.at(summary.startOffset() + summary.deliveryCompleteCount())
                .lag(new LogRange(0, end));
    return new DescribeShareGroupOffsets.Response.Partition(
        entry.partition,
        summary.startOffset(),
        summary.leaderEpoch(),
        lag,
        error.code(),
        entry.authorized ? null : "Topic authorization failed.");
  }

  private static DescribeShareGroupOffsets.Response.Group encode(
      String groupId,
      List<RequestedPartition> requested,
      List<DescribeShareGroupOffsets.Response.Partition> found) {
    Map<String, Uuid> ids = new LinkedHashMap<>();
    Map<String, List<DescribeShareGroupOffsets.Response.Partition>> topics = new LinkedHashMap<>();
    for (int i = 0; i < requested.size(); i++) {
      RequestedPartition entry = requested.get(i);
      ids.put(entry.topic, entry.topicId);
      topics.computeIfAbsent(entry.topic, name -> new ArrayList<>()).add(found.get(i));
    }
    List<DescribeShareGroupOffsets.Response.Topic> topicResults = new ArrayList<>();
    topics.forEach((name, partitions) ->
        topicResults.add(
            new DescribeShareGroupOffsets.Response.Topic(
                name, ids.getOrDefault(name, Uuid.ZERO), partitions)));
    return new DescribeShareGroupOffsets.Response.Group(
        groupId, topicResults, ErrorCode.NONE.code(), null);
  }

  private static DescribeShareGroupOffsets.Response.Group errorResult(
      String groupId, ErrorCode error) {
    return new DescribeShareGroupOffsets.Response.Group(groupId, List.of(), error.code(), null);
  }
}
