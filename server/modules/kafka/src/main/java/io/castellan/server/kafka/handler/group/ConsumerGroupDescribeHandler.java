package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.DescribedConsumerGroup;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.handler.KafkaRequestEntryDeduplicator;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles ConsumerGroupDescribe: describes consumer groups (KIP-848) and their members.
 *
 * <p>Versions 0 and 1. Version 1 reports which members use the classic protocol. A classic group
 * gets GROUP_ID_NOT_FOUND, which makes clients fall back to DescribeGroups.
 */
public final class ConsumerGroupDescribeHandler
    implements KafkaApiHandler<ConsumerGroupDescribe.Request, ConsumerGroupDescribe.Response> {
  private static final byte CLASSIC = 0;
  private static final byte CONSUMER = 1;

  private final CoordinatorRouter<GroupCoordinatorShard> groups;
  private final Supplier<ClusterImage> cluster;

  public ConsumerGroupDescribeHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups, Supplier<ClusterImage> cluster) {
    this.groups = groups;
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      ConsumerGroupDescribe.Request request,
      KafkaRequestResponder<ConsumerGroupDescribe.Response> responder) {
    KafkaRequestEntryDeduplicator<String> deduplicator =
        KafkaRequestEntryDeduplicator.of(request.groupIds());
    List<String> groupIds = deduplicator.distinct();
    OrderedAsyncResultCollector<ConsumerGroupDescribe.Response.DescribedGroup> outcomes =
        new OrderedAsyncResultCollector<>(
            groupIds.size(),
            described ->
                responder.send(
                    new ConsumerGroupDescribe.Response(
                        0, deduplicator.expand(context, described))));
    for (int i = 0; i < groupIds.size(); i++) {
      int resultIndex = i;
      String groupId = groupIds.get(i);
      if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, groupId)) {
        outcomes.set(resultIndex, errorResult(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null));
        continue;
      }
      int operations =
          request.includeAuthorizedOperations()
              ? AuthorizedOperations.forResource(context, ResourceType.GROUP, groupId)
              : AuthorizedOperations.OMITTED;
      groups.submit(
          groupId,
          (shard, nowMs, out) ->
              shard.withGroup(
                  groupId,
                  GroupKind.CONSUMER,
                  ConsumerGroup.class,
                  false,
                  group ->
                      group.describe(
                          description ->
                              outcomes.set(
                                  resultIndex,
                                  toDescribedGroup(context, groupId, description, operations)),
                          error -> outcomes.set(resultIndex, errorResult(groupId, error, null)),
                          nowMs,
                          out),
                  error ->
                      outcomes.set(resultIndex, notFound(groupId, shard.group(groupId) != null)),
                  nowMs,
                  out),
          error -> outcomes.set(resultIndex, errorResult(groupId, error, null)));
    }
  }

  private ConsumerGroupDescribe.Response.DescribedGroup toDescribedGroup(
      RequestContext context, String groupId, DescribedConsumerGroup group, int operations) {
    ClusterImage image = cluster.get();
    for (DescribedConsumerGroup.Member member : group.members()) {
      Set<TopicIdPartition> partitionsToCheck = new TreeSet<>(member.assignment());
      partitionsToCheck.addAll(member.target());
      for (TopicIdPartition partition : partitionsToCheck) {
        TopicImage topic = image.topic(partition.topicId());
        if (topic != null && !context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic.name())) {
          return errorResult(
              groupId,
              ErrorCode.TOPIC_AUTHORIZATION_FAILED,
              "The group has described topic(s) that the client is not authorized to describe.");
        }
      }
    }
    return new ConsumerGroupDescribe.Response.DescribedGroup(
        ErrorCode.NONE.code(),
        null,
        groupId,
        group.state(),
        group.epoch(),
        group.targetEpoch(),
        group.assignor(),
        group.members().stream().map(member -> encode(member, image)).toList(),
        operations);
  }

  private static ConsumerGroupDescribe.Response.Member encode(
      DescribedConsumerGroup.Member member, ClusterImage image) {
    return new ConsumerGroupDescribe.Response.Member(
        member.memberId(),
        member.instanceId(),
        member.rack(),
        member.epoch(),
        member.clientId(),
        member.clientHost(),
        member.topics(),
        member.regex(),
        encode(member.assignment(), image),
        encode(member.target(), image),
        member.classic() ? CLASSIC : CONSUMER);
  }

  /** Encodes an assignment, omitting deleted topics. */
  private static ConsumerGroupDescribe.Response.Assignment encode(
      Set<TopicIdPartition> assignment, ClusterImage image) {
    Map<Uuid, List<Integer>> byTopic = new TreeMap<>();
    for (TopicIdPartition partition : new TreeSet<>(assignment)) {
      byTopic
          .computeIfAbsent(partition.topicId(), id -> new ArrayList<>())
          .add(partition.partition());
    }
    List<ConsumerGroupDescribe.Response.TopicPartitions> topics = new ArrayList<>();
    byTopic.forEach(
        (id, partitions) -> {
          TopicImage topic = image.topic(id);
          if (topic != null) {
            topics.add(
                new ConsumerGroupDescribe.Response.TopicPartitions(id, topic.name(), partitions));
          }
        });
    return new ConsumerGroupDescribe.Response.Assignment(topics);
  }

  private static ConsumerGroupDescribe.Response.DescribedGroup notFound(
      String groupId, boolean isOtherType) {
    return errorResult(
        groupId,
        ErrorCode.GROUP_ID_NOT_FOUND,
        "Group " + groupId + (isOtherType ? " is not a consumer group." : " not found."));
  }

  private static ConsumerGroupDescribe.Response.DescribedGroup errorResult(
      String groupId, ErrorCode error, @Nullable String message) {
    return new ConsumerGroupDescribe.Response.DescribedGroup(
        error.code(), message, groupId, "", 0, 0, "", List.of(), AuthorizedOperations.OMITTED);
  }
}
