package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetDelete;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.OffsetDeleteResult;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Handles OffsetDelete: deletes a group's committed offsets for some partitions (KIP-496) and
 * responds once the deletion is in the log.
 *
 * <p>Version 0. A group-level error is returned without partitions. An unknown partition, or one
 * that the group is subscribed to, gets its own error.
 */
public final class OffsetDeleteHandler
    implements KafkaApiHandler<OffsetDelete.Request, OffsetDelete.Response> {
  private final CoordinatorRouter<GroupCoordinatorShard> groups;
  private final Supplier<ClusterImage> cluster;

  public OffsetDeleteHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups, Supplier<ClusterImage> cluster) {
    this.groups = groups;
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      OffsetDelete.Request request,
      KafkaRequestResponder<OffsetDelete.Response> responder) {
    if (!context.authorizeGroup(KafkaAclOperation.DELETE, request.groupId())) {
      short denied = ErrorCode.GROUP_AUTHORIZATION_FAILED.code();
      responder.send(new OffsetDelete.Response(denied, 0, List.of()));
      return;
    }
    ClusterImage image = cluster.get();
    Set<String> denied = new HashSet<>();
    List<TopicPartition> requested = new ArrayList<>();
    for (OffsetDelete.Request.Topic topic : request.topics()) {
      if (!context.authorizeTopic(KafkaAclOperation.READ, topic.name())) {
        denied.add(topic.name());
        continue;
      }
      for (OffsetDelete.Request.Partition partition : topic.partitions()) {
        if (image.partition(topic.name(), partition.partitionIndex()) != null) {
          requested.add(new TopicPartition(topic.name(), partition.partitionIndex()));
        }
      }
    }
    groups.submit(
        request.groupId(),
        (shard, nowMs, out) ->
            shard.deleteOffsets(
                request.groupId(),
                requested,
                outcome -> responder.send(encode(request, outcome, denied)),
                nowMs,
                out),
        error -> responder.send(new OffsetDelete.Response(error.code(), 0, List.of())));
  }

  private static OffsetDelete.Response encode(
      OffsetDelete.Request request, OffsetDeleteResult outcome, Set<String> denied) {
    List<OffsetDelete.Response.Topic> topics = new ArrayList<>();
    if (outcome.error() == ErrorCode.NONE) {
      for (OffsetDelete.Request.Topic topic : request.topics()) {
        List<OffsetDelete.Response.Partition> partitions = new ArrayList<>();
        for (OffsetDelete.Request.Partition partition : topic.partitions()) {
          int index = partition.partitionIndex();
          ErrorCode error =
              outcome
                  .partitions()
                  .getOrDefault(
                      new TopicPartition(topic.name(), index),
                      denied.contains(topic.name())
                          ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
                          : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
          partitions.add(new OffsetDelete.Response.Partition(index, error.code()));
        }
        topics.add(new OffsetDelete.Response.Topic(topic.name(), partitions));
      }
    }
    return new OffsetDelete.Response(outcome.error().code(), 0, topics);
  }
}
