package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.Description;
import io.castellan.server.kafka.shard.KeyedShards;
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
    implements Handler<ConsumerGroupDescribe.Request, ConsumerGroupDescribe.Response> {
  private static final byte CLASSIC = 0;
  private static final byte CONSUMER = 1;

  private final KeyedShards<GroupShard> groups;
  private final Supplier<ClusterImage> cluster;

  public ConsumerGroupDescribeHandler(
      KeyedShards<GroupShard> groups, Supplier<ClusterImage> cluster) {
    this.groups = groups;
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      ConsumerGroupDescribe.Request request,
      Answer<ConsumerGroupDescribe.Response> answer) {
    Repeats<String> named = Repeats.of(request.groupIds());
    List<String> groupIds = named.distinct();
    Outcomes<ConsumerGroupDescribe.Response.DescribedGroup> outcomes =
        new Outcomes<>(
            groupIds.size(),
            described ->
                answer.send(
                    new ConsumerGroupDescribe.Response(0, named.expand(context, described))));
    for (int i = 0; i < groupIds.size(); i++) {
      int place = i;
      String groupId = groupIds.get(i);
      if (!context.mayWithGroup(Operation.DESCRIBE, groupId)) {
        outcomes.set(place, without(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null));
        continue;
      }
      int operations =
          request.includeAuthorizedOperations()
              ? AuthorizedOperations.of(context, ResourceType.GROUP, groupId)
              : AuthorizedOperations.NOT_ASKED;
      groups.submit(
          groupId,
          (shard, nowMs, out) ->
              shard.ask(
                  groupId,
                  GroupKind.CONSUMER,
                  ConsumerGroup.class,
                  false,
                  group ->
                      group.describe(
                          found ->
                              outcomes.set(place, described(context, groupId, found, operations)),
                          error -> outcomes.set(place, without(groupId, error, null)),
                          nowMs,
                          out),
                  error -> outcomes.set(place, missing(groupId, shard.group(groupId) != null)),
                  nowMs,
                  out),
          error -> outcomes.set(place, without(groupId, error, null)));
    }
  }

  private ConsumerGroupDescribe.Response.DescribedGroup described(
      RequestContext context, String groupId, Description group, int operations) {
    ClusterImage image = cluster.get();
    for (Description.Member member : group.members()) {
      Set<TopicIdPartition> shown = new TreeSet<>(member.has());
      shown.addAll(member.target());
      for (TopicIdPartition partition : shown) {
        TopicImage topic = image.topic(partition.topicId());
        if (topic != null && !context.mayWithTopic(Operation.DESCRIBE, topic.name())) {
          return without(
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
      Description.Member member, ClusterImage image) {
    return new ConsumerGroupDescribe.Response.Member(
        member.memberId(),
        member.instanceId(),
        member.rack(),
        member.epoch(),
        member.clientId(),
        member.clientHost(),
        member.topics(),
        member.regex(),
        encode(member.has(), image),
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

  private static ConsumerGroupDescribe.Response.DescribedGroup missing(
      String groupId, boolean isOther) {
    return without(
        groupId,
        ErrorCode.GROUP_ID_NOT_FOUND,
        "Group " + groupId + (isOther ? " is not a consumer group." : " not found."));
  }

  private static ConsumerGroupDescribe.Response.DescribedGroup without(
      String groupId, ErrorCode error, @Nullable String message) {
    return new ConsumerGroupDescribe.Response.DescribedGroup(
        error.code(), message, groupId, "", 0, 0, "", List.of(), AuthorizedOperations.NOT_ASKED);
  }
}
