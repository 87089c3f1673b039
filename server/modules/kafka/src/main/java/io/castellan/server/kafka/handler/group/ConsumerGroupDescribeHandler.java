package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe.Response.Assignment;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe.Response.DescribedGroup;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe.Response.Member;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe.Response.TopicPartitions;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupDescription;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.ConsumerGroupMember;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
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

  private final GroupRouter<ConsumerGroup> groups;
  private final Supplier<ClusterImage> cluster;

  public ConsumerGroupDescribeHandler(
      CoordinatorRouter<GroupCoordinatorShard> groups, Supplier<ClusterImage> cluster) {
    this.groups = new GroupRouter<>(groups, GroupKind.CONSUMER, ConsumerGroup.class);
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      ConsumerGroupDescribe.Request request,
      KafkaRequestResponder<ConsumerGroupDescribe.Response> responder) {
    GroupDescriber.describeAll(
        context,
        request.groupIds(),
        request.includeAuthorizedOperations(),
        (groupId, error) -> errorResult(groupId, error, null),
        (groupId, operations, callback) -> describe(context, groupId, operations, callback),
        (List<DescribedGroup> all) -> responder.send(new ConsumerGroupDescribe.Response(0, all)));
  }

  private void describe(
      RequestContext context, String groupId, int operations, Consumer<DescribedGroup> callback) {
    groups.submitDescribe(
        groupId,
        (group, nowMs, out) ->
            group.describe(
                description -> callback.accept(encode(context, groupId, description, operations)),
                error -> callback.accept(errorResult(groupId, error, null)),
                nowMs,
                out),
        (error, message) -> callback.accept(errorResult(groupId, error, message)));
  }

  private DescribedGroup encode(
      RequestContext context,
      String groupId,
      GroupDescription<ConsumerGroupMember, TopicIdPartition> group,
      int operations) {
    ClusterImage image = cluster.get();
    List<Member> members = group.members().stream().map(member -> encode(member, image)).toList();
    boolean authorized =
        members.stream()
            .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
            .flatMap(assignment -> assignment.topicPartitions().stream())
            .allMatch(
                topic -> context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic.topicName()));
    if (!authorized) {
      return errorResult(
          groupId,
          ErrorCode.TOPIC_AUTHORIZATION_FAILED,
          "The group has described topic(s) that the client is not authorized to describe.");
    }
    return new DescribedGroup(
        ErrorCode.NONE.code(),
        null,
        groupId,
        group.state(),
        group.epoch(),
        group.targetEpoch(),
        group.assignor(),
        members,
        operations);
  }

  private static Member encode(
      GroupDescription.Member<ConsumerGroupMember, TopicIdPartition> member, ClusterImage image) {
    ConsumerGroupMember metadata = member.metadata();
    return new Member(
        member.id(),
        metadata.instanceId(),
        metadata.rack(),
        member.epoch(),
        metadata.clientId(),
        metadata.clientHost(),
        metadata.topics(),
        metadata.regex(),
        encode(member.assignment(), image),
        encode(member.target(), image),
        metadata.classic() != null ? CLASSIC : CONSUMER);
  }

  private static Assignment encode(Set<TopicIdPartition> assignment, ClusterImage image) {
    return new Assignment(
        TopicIdPartition.byExistingTopic(
            assignment,
            image,
            (topic, numbers) -> new TopicPartitions(topic.id(), topic.name(), numbers)));
  }

  private static DescribedGroup errorResult(
      String groupId, ErrorCode error, @Nullable String message) {
    return new DescribedGroup(
        error.code(), message, groupId, "", 0, 0, "", List.of(), AuthorizedOperations.OMITTED);
  }
}
