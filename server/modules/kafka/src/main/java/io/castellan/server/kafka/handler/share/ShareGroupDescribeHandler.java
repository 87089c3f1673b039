package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.kafka.protocol.message.ShareGroupDescribe.Response.Assignment;
import io.castellan.kafka.protocol.message.ShareGroupDescribe.Response.DescribedGroup;
import io.castellan.kafka.protocol.message.ShareGroupDescribe.Response.Member;
import io.castellan.kafka.protocol.message.ShareGroupDescribe.Response.TopicPartitions;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.GroupDescription;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.group.share.ShareGroupMember;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.handler.group.GroupDescriber;
import io.castellan.server.kafka.handler.group.GroupRouter;
import io.castellan.server.kafka.handler.group.HeartbeatChecks;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles ShareGroupDescribe: describes share groups and their members (KIP-932).
 *
 * <p>Version 1.
 */
public final class ShareGroupDescribeHandler
    implements KafkaApiHandler<ShareGroupDescribe.Request, ShareGroupDescribe.Response> {
  private final GroupRouter<ShareGroup> groups;
  private final Supplier<ClusterImage> cluster;

  public ShareGroupDescribeHandler(
      CoordinatorRouter<GroupCoordinatorShard> shards, Supplier<ClusterImage> cluster) {
    this.groups = GroupRouter.ofShareGroups(shards);
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      ShareGroupDescribe.Request request,
      KafkaRequestResponder<ShareGroupDescribe.Response> responder) {
    GroupDescriber.describeAll(
        context,
        request.groupIds(),
        request.includeAuthorizedOperations(),
        (groupId, error) -> errorResult(groupId, error, null),
        (groupId, operations, callback) ->
            groups.submitDescribe(
                groupId,
                (group, nowMs, out) -> out.respond(callback, describe(context, group, operations)),
                (error, message) -> callback.accept(errorResult(groupId, error, message))),
        all -> responder.send(new ShareGroupDescribe.Response(0, all)));
  }

  private DescribedGroup describe(RequestContext context, ShareGroup group, int operations) {
    if (!HeartbeatChecks.mayDescribe(context, group.subscribedTopics())) {
      return errorResult(
          group.id(),
          ErrorCode.TOPIC_AUTHORIZATION_FAILED,
          "The group has described topic(s) that the client is not authorized to describe.");
    }
    GroupDescription<ShareGroupMember, TopicIdPartition> description = group.describe();
    return new DescribedGroup(
        ErrorCode.NONE.code(),
        null,
        group.id(),
        description.state(),
        description.epoch(),
        description.targetEpoch(),
        description.assignor(),
        description.members().stream().map(this::encode).toList(),
        operations);
  }

  private Member encode(GroupDescription.Member<ShareGroupMember, TopicIdPartition> member) {
    ShareGroupMember metadata = member.metadata();
    List<TopicPartitions> assignment =
        TopicIdPartition.byExistingTopic(
            member.assignment(),
            cluster.get(),
            (topic, numbers) -> new TopicPartitions(topic.id(), topic.name(), numbers));
    return new Member(
        member.id(),
        metadata.rack(),
        member.epoch(),
        metadata.clientId(),
        metadata.clientHost(),
        metadata.topics(),
        new Assignment(assignment));
  }

  private static DescribedGroup errorResult(
      String groupId, ErrorCode error, @Nullable String message) {
    return new DescribedGroup(
        error.code(), message, groupId, "", 0, 0, "", List.of(), AuthorizedOperations.OMITTED);
  }
}
