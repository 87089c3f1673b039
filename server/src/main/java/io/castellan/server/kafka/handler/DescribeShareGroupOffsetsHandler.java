package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.state.StateSummary;
import io.castellan.server.kafka.sharehost.LogEnds;
import io.castellan.server.kafka.sharehost.StateStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Handles DescribeShareGroupOffsets: returns share groups' start offsets and lag (KIP-932). A
 * partition that the group has not initialized gets offset -1.
 *
 * <p>Versions 0 and 1. Version 1 adds the lag (KIP-1226).
 */
public final class DescribeShareGroupOffsetsHandler
    implements Handler<DescribeShareGroupOffsets.Request, DescribeShareGroupOffsets.Response> {
  private final ShareGroups groups;
  private final Supplier<ClusterImage> cluster;
  private final StateStore store;
  private final LogEnds ends;

  private record Wanted(String topic, Uuid topicId, int partition) {}

  /**
   * Creates the handler.
   *
   * @param shards this broker's group coordinator shards
   * @param cluster supplies the current cluster image
   * @param store holds the groups' offsets
   * @param ends fetches the partitions' end offsets
   */
  public DescribeShareGroupOffsetsHandler(
      KeyedShards<GroupShard> shards,
      Supplier<ClusterImage> cluster,
      StateStore store,
      LogEnds ends) {
    this.groups = new ShareGroups(shards);
    this.cluster = cluster;
    this.store = store;
    this.ends = ends;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeShareGroupOffsets.Request request,
      Answer<DescribeShareGroupOffsets.Response> answer) {
    Repeats<DescribeShareGroupOffsets.Request.Group> named =
        Repeats.of(request.groups(), group -> group.topics() == null ? group.groupId() : null);
    List<DescribeShareGroupOffsets.Request.Group> wanted = named.distinct();
    Outcomes<DescribeShareGroupOffsets.Response.Group> outcomes =
        new Outcomes<>(
            wanted.size(),
            all ->
                answer.send(new DescribeShareGroupOffsets.Response(0, named.expand(context, all))));
    for (int i = 0; i < wanted.size(); i++) {
      int part = i;
      DescribeShareGroupOffsets.Request.Group group = wanted.get(i);
      if (!context.mayWithGroup(Operation.DESCRIBE, group.groupId())) {
        outcomes.set(part, failed(group.groupId(), ErrorCode.GROUP_AUTHORIZATION_FAILED));
        continue;
      }
      groups.ask(
          group.groupId(),
          false,
          (there, nowMs, out) -> {
            List<Wanted> partitions = wanted(group, there.begun(), context);
            out.answer(
                all -> describe(group.groupId(), all, one -> outcomes.set(part, one)), partitions);
          },
          error -> outcomes.set(part, failed(group.groupId(), error)));
    }
  }

  /** Returns the requested partitions, or all initialized ones if the request lists no topics. */
  private List<Wanted> wanted(
      DescribeShareGroupOffsets.Request.Group group,
      Map<Uuid, Set<Integer>> begun,
      RequestContext context) {
    ClusterImage image = cluster.get();
    List<Wanted> wanted = new ArrayList<>();
    List<DescribeShareGroupOffsets.Request.Topic> topics = group.topics();
    if (topics == null) {
      begun.forEach(
          (topicId, partitions) -> {
            TopicImage topic = image.topic(topicId);
            String name = topic == null ? null : topic.name();
            if (name != null && context.sees(ResourceType.TOPIC, name)) {
              partitions.forEach(number -> wanted.add(new Wanted(name, topicId, number)));
            }
          });
      return wanted;
    }
    for (DescribeShareGroupOffsets.Request.Topic topic : topics) {
      TopicImage known = image.topic(topic.topicName());
      boolean visible = context.mayWithTopic(Operation.DESCRIBE, topic.topicName());
      Uuid id = known == null || !visible ? Uuid.ZERO : known.id();
      topic.partitions().forEach(number -> wanted.add(new Wanted(topic.topicName(), id, number)));
    }
    return wanted;
  }

  private void describe(
      String groupId,
      List<Wanted> wanted,
      Consumer<DescribeShareGroupOffsets.Response.Group> answer) {
    Outcomes<DescribeShareGroupOffsets.Response.Partition> outcomes =
        new Outcomes<>(
            wanted.size(), all -> answer.accept(encode(groupId, wanted, List.copyOf(all))));
    for (int i = 0; i < wanted.size(); i++) {
      int part = i;
      Wanted one = wanted.get(i);
      if (one.topicId.isZero()) {
        outcomes.set(
            part, encode(one, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, StateSummary.NONE, -1));
        continue;
      }
      store.summary(
          new ShareKey(groupId, one.topicId, one.partition),
          (error, summary) -> {
            if (error != ErrorCode.NONE || summary.startOffset() < 0) {
              outcomes.set(part, encode(one, error, summary, -1));
            } else {
              ends.find(
                  new TopicPartition(one.topic, one.partition),
                  end -> outcomes.set(part, encode(one, error, summary, end)));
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
      Wanted one, ErrorCode error, StateSummary summary, long end) {
    long lag =
        end < 0 || summary.completeCount() < 0
            ? -1
            : Math.max(0, end - summary.startOffset() - summary.completeCount());
    return new DescribeShareGroupOffsets.Response.Partition(
        one.partition, summary.startOffset(), summary.leaderEpoch(), lag, error.code(), null);
  }

  private static DescribeShareGroupOffsets.Response.Group encode(
      String groupId,
      List<Wanted> wanted,
      List<DescribeShareGroupOffsets.Response.Partition> found) {
    Map<String, Uuid> ids = new LinkedHashMap<>();
    Map<String, List<DescribeShareGroupOffsets.Response.Partition>> topics = new LinkedHashMap<>();
    for (int i = 0; i < wanted.size(); i++) {
      Wanted one = wanted.get(i);
      ids.put(one.topic, one.topicId);
      topics.computeIfAbsent(one.topic, name -> new ArrayList<>()).add(found.get(i));
    }
    List<DescribeShareGroupOffsets.Response.Topic> answers = new ArrayList<>();
    topics.forEach(
        (name, partitions) ->
            answers.add(
                new DescribeShareGroupOffsets.Response.Topic(
                    name, ids.getOrDefault(name, Uuid.ZERO), partitions)));
    return new DescribeShareGroupOffsets.Response.Group(
        groupId, answers, ErrorCode.NONE.code(), null);
  }

  private static DescribeShareGroupOffsets.Response.Group failed(String groupId, ErrorCode error) {
    return new DescribeShareGroupOffsets.Response.Group(
        groupId, List.of(), error.code(), ShareGroupErrors.text(groupId, error));
  }
}
