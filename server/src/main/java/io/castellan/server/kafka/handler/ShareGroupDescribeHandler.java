package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.share.ShareDescription;
import io.castellan.server.kafka.shard.KeyedShards;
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
    implements Handler<ShareGroupDescribe.Request, ShareGroupDescribe.Response> {
  private final ShareGroups groups;
  private final Supplier<ClusterImage> cluster;

  public ShareGroupDescribeHandler(KeyedShards<GroupShard> shards, Supplier<ClusterImage> cluster) {
    this.groups = new ShareGroups(shards);
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      ShareGroupDescribe.Request request,
      Answer<ShareGroupDescribe.Response> answer) {
    Repeats<String> named = Repeats.of(request.groupIds());
    List<String> ids = named.distinct();
    Outcomes<ShareGroupDescribe.Response.DescribedGroup> outcomes =
        new Outcomes<>(
            ids.size(),
            all -> answer.send(new ShareGroupDescribe.Response(0, named.expand(context, all))));
    for (int i = 0; i < ids.size(); i++) {
      int part = i;
      String groupId = ids.get(i);
      if (!context.mayWithGroup(Operation.DESCRIBE, groupId)) {
        outcomes.set(part, without(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED));
        continue;
      }
      int operations =
          request.includeAuthorizedOperations()
              ? AuthorizedOperations.of(context, ResourceType.GROUP, groupId)
              : AuthorizedOperations.NOT_ASKED;
      groups.ask(
          groupId,
          false,
          (group, nowMs, out) ->
              out.answer(
                  described -> outcomes.set(part, described),
                  encode(groupId, group.describe(), context, operations)),
          error -> outcomes.set(part, without(groupId, error)));
    }
  }

  private ShareGroupDescribe.Response.DescribedGroup encode(
      String groupId, ShareDescription group, RequestContext context, int operations) {
    List<ShareGroupDescribe.Response.Member> members = new ArrayList<>();
    for (ShareDescription.Member member : group.members()) {
      for (String topic : member.topics()) {
        if (!context.mayWithTopic(Operation.DESCRIBE, topic)) {
          return without(groupId, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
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
      ShareDescription.Member member) {
    ClusterImage image = cluster.get();
    List<ShareGroupDescribe.Response.TopicPartitions> topics = new ArrayList<>();
    ShareGroupHeartbeatHandler.byTopic(member.has())
        .forEach(
            (topicId, numbers) -> {
              TopicImage topic = image.topic(topicId);
              String name = topic == null ? null : topic.name();
              if (name != null) {
                topics.add(new ShareGroupDescribe.Response.TopicPartitions(topicId, name, numbers));
              }
            });
    return topics;
  }

  private static ShareGroupDescribe.Response.DescribedGroup without(
      String groupId, ErrorCode error) {
    boolean missing = error == ErrorCode.GROUP_ID_NOT_FOUND;
    String message = missing ? "Group " + groupId + " not found." : null;
    return without(groupId, error, message, missing ? "Dead" : "");
  }

  private static ShareGroupDescribe.Response.DescribedGroup without(
      String groupId, ErrorCode error, @Nullable String message, String state) {
    return new ShareGroupDescribe.Response.DescribedGroup(
        error.code(), message, groupId, state, 0, 0, "", List.of(), AuthorizedOperations.NOT_ASKED);
  }
}
