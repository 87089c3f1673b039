package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.share.DescribedShareGroup;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles ShareGroupDescribe: describes share groups and their members (KIP-932).
 *
 * <p>Version 1.
 */
public final class ShareGroupDescribeHandler
    implements KafkaApiHandler<ShareGroupDescribe.Request, ShareGroupDescribe.Response> {
  private final ShareGroupRequestRouter groups;
  private final Supplier<ClusterImage> cluster;

  public ShareGroupDescribeHandler(
      CoordinatorRouter<GroupCoordinatorShard> shards, Supplier<ClusterImage> cluster) {
    this.groups = new ShareGroupRequestRouter(shards);
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      ShareGroupDescribe.Request request,
      KafkaRequestResponder<ShareGroupDescribe.Response> responder) {
    KafkaRequestEntryDeduplicator<String> deduplicator =
        KafkaRequestEntryDeduplicator.of(request.groupIds());
    List<String> ids = deduplicator.distinct();
    OrderedAsyncResultCollector<ShareGroupDescribe.Response.DescribedGroup> outcomes =
        new OrderedAsyncResultCollector<>(
            ids.size(),
            all ->
                responder.send(
                    new ShareGroupDescribe.Response(0, deduplicator.expand(context, all))));
    for (int i = 0; i < ids.size(); i++) {
      int resultIndex = i;
      String groupId = ids.get(i);
      if (!context.authorizeGroup(KafkaAclOperation.DESCRIBE, groupId)) {
        outcomes.set(resultIndex, errorResult(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED));
        continue;
      }
      int operations =
          request.includeAuthorizedOperations()
              ? AuthorizedOperations.forResource(context, ResourceType.GROUP, groupId)
              : AuthorizedOperations.OMITTED;
      groups.submit(
          groupId,
          false,
          (group, nowMs, out) ->
              out.respond(
                  described -> outcomes.set(resultIndex, described),
                  encode(groupId, group.describe(), context, operations)),
          error -> outcomes.set(resultIndex, errorResult(groupId, error)));
    }
  }

  private ShareGroupDescribe.Response.DescribedGroup encode(
      String groupId, DescribedShareGroup group, RequestContext context, int operations) {
    List<ShareGroupDescribe.Response.Member> members = new ArrayList<>();
    for (DescribedShareGroup.Member member : group.members()) {
      for (String topic : member.topics()) {
        if (!context.authorizeTopic(KafkaAclOperation.DESCRIBE, topic)) {
          return errorResult(groupId, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
        }
      }
      members.add(
          new ShareGroupDescribe.Response.Member(
              member.memberId(),
              member.rack(),
              member.epoch(),
              member.clientId(),
              member.clientHost(),
              member.topics(),
              new ShareGroupDescribe.Response.Assignment(partitions(member))));
    }
    return new ShareGroupDescribe.Response.DescribedGroup(
        ErrorCode.NONE.code(),
        null,
        groupId,
        group.state(),
        group.epoch(),
        group.targetEpoch(),
        "simple",
        members,
        operations);
  }

  private List<ShareGroupDescribe.Response.TopicPartitions> partitions(
      DescribedShareGroup.Member member) {
    ClusterImage image = cluster.get();
    List<ShareGroupDescribe.Response.TopicPartitions> topics = new ArrayList<>();
    ShareGroupHeartbeatHandler.byTopic(member.assignment())
        .forEach(
            (topicId, partitionIndexes) -> {
              TopicImage topic = image.topic(topicId);
              String name = topic == null ? null : topic.name();
              if (name != null) {
                topics.add(
                    new ShareGroupDescribe.Response.TopicPartitions(
                        topicId, name, partitionIndexes));
              }
            });
    return topics;
  }

  private static ShareGroupDescribe.Response.DescribedGroup errorResult(
      String groupId, ErrorCode error) {
    boolean missing = error == ErrorCode.GROUP_ID_NOT_FOUND;
    String message = missing ? "Group " + groupId + " not found." : null;
    return errorResult(groupId, error, message, missing ? "Dead" : "");
  }

  private static ShareGroupDescribe.Response.DescribedGroup errorResult(
      String groupId, ErrorCode error, @Nullable String message, String state) {
    return new ShareGroupDescribe.Response.DescribedGroup(
        error.code(), message, groupId, state, 0, 0, "", List.of(), AuthorizedOperations.OMITTED);
  }
}
