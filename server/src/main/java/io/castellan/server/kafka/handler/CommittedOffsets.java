package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupShard;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that an OffsetFetch request selects for one group, and the code that builds their
 * response entries. Immutable.
 */
final class CommittedOffsets {
  private static final long NONE_COMMITTED = -1;
  private static final int NO_EPOCH = -1;

  private record Wanted(TopicNaming topic, List<Integer> partitions) {}

  /** Null means all partitions for which the group has offsets. */
  private final @Nullable List<Wanted> wanted;

  private final ClusterImage image;
  private final boolean byId;
  private final boolean stable;

  /** Tests whether the client may describe a topic. */
  private final Predicate<String> visible;

  private CommittedOffsets(
      @Nullable List<Wanted> wanted,
      ClusterImage image,
      boolean byId,
      boolean stable,
      Predicate<String> visible) {
    this.visible = visible;
    this.wanted = wanted;
    this.image = image;
    this.byId = byId;
    this.stable = stable;
  }

  /**
   * Creates the query for a request before version 8.
   *
   * @param stable whether to return an error for offsets that an open transaction may still change
   *     (KIP-447)
   */
  static CommittedOffsets named(
      @Nullable List<OffsetFetch.Request.Topic> topics,
      ClusterImage image,
      boolean stable,
      Predicate<String> visible) {
    return new CommittedOffsets(
        topics == null
            ? null
            : once(
                topics,
                topic -> new TopicNaming(topic.name(), Uuid.ZERO),
                OffsetFetch.Request.Topic::partitionIndexes),
        image,
        false,
        stable,
        visible);
  }

  static CommittedOffsets inGroup(
      @Nullable List<OffsetFetch.Request.Topics> topics,
      ClusterImage image,
      boolean byId,
      boolean stable,
      Predicate<String> visible) {
    return new CommittedOffsets(
        topics == null
            ? null
            : once(
                topics,
                topic -> TopicNaming.of(image, byId, topic.name(), topic.topicId()),
                OffsetFetch.Request.Topics::partitionIndexes),
        image,
        byId,
        stable,
        visible);
  }

  /**
   * Removes duplicate partitions. An entry costs four bytes in the request, but its committed
   * metadata can add kilobytes to the response.
   */
  private static <T> List<Wanted> once(
      List<T> topics, Function<T, TopicNaming> naming, Function<T, List<Integer>> partitions) {
    Map<TopicNaming, Set<Integer>> wanted = new LinkedHashMap<>();
    for (T topic : topics) {
      wanted
          .computeIfAbsent(naming.apply(topic), name -> new LinkedHashSet<>())
          .addAll(partitions.apply(topic));
    }
    return wanted.entrySet().stream()
        .map(topic -> new Wanted(topic.getKey(), List.copyOf(topic.getValue())))
        .toList();
  }

  /** Returns the response topics for versions before 8. */
  List<OffsetFetch.Response.Topic> topics(GroupShard shard, String groupId) {
    List<OffsetFetch.Response.Topic> topics = new ArrayList<>();
    for (Wanted topic : wanted(shard, groupId)) {
      List<OffsetFetch.Response.Partition> partitions = new ArrayList<>();
      for (int partition : topic.partitions) {
        boolean unstable = isUnstable(shard, groupId, topic, partition);
        CommittedOffset committed = unstable ? null : committed(shard, groupId, topic, partition);
        partitions.add(
            new OffsetFetch.Response.Partition(
                partition,
                offset(committed),
                epoch(committed),
                metadata(committed),
                (unstable ? ErrorCode.UNSTABLE_OFFSET_COMMIT : error(topic)).code()));
      }
      topics.add(new OffsetFetch.Response.Topic(topic.topic.nameOrEmpty(), partitions));
    }
    return topics;
  }

  /**
   * Returns the response topics with the error on every partition, since version 1 has no top-level
   * error.
   */
  List<OffsetFetch.Response.Topic> topicsWith(ErrorCode error) {
    List<OffsetFetch.Response.Topic> topics = new ArrayList<>();
    for (Wanted topic : wanted == null ? List.<Wanted>of() : wanted) {
      topics.add(
          new OffsetFetch.Response.Topic(
              topic.topic.nameOrEmpty(),
              topic.partitions.stream()
                  .map(
                      partition ->
                          new OffsetFetch.Response.Partition(
                              partition, NONE_COMMITTED, NO_EPOCH, "", error.code()))
                  .toList()));
    }
    return topics;
  }

  /** Returns one group's response topics for version 8 and later. */
  List<OffsetFetch.Response.Topics> groupTopics(GroupShard shard, String groupId) {
    List<OffsetFetch.Response.Topics> topics = new ArrayList<>();
    for (Wanted topic : wanted(shard, groupId)) {
      ErrorCode error = topic.topic.name() == null ? ErrorCode.UNKNOWN_TOPIC_ID : error(topic);
      List<OffsetFetch.Response.Partitions> partitions = new ArrayList<>();
      for (int partition : topic.partitions) {
        boolean unstable = isUnstable(shard, groupId, topic, partition);
        CommittedOffset committed = unstable ? null : committed(shard, groupId, topic, partition);
        partitions.add(
            new OffsetFetch.Response.Partitions(
                partition,
                offset(committed),
                epoch(committed),
                metadata(committed),
                (unstable ? ErrorCode.UNSTABLE_OFFSET_COMMIT : error).code()));
      }
      topics.add(
          new OffsetFetch.Response.Topics(topic.topic.nameOrEmpty(), topic.topic.id(), partitions));
    }
    return topics;
  }

  private List<Wanted> wanted(GroupShard shard, String groupId) {
    return wanted == null ? everything(shard.offsets(groupId).keySet()) : wanted;
  }

  private List<Wanted> everything(Collection<TopicPartition> committed) {
    List<Wanted> all = new ArrayList<>();
    TopicPartition.byTopic(new TreeSet<>(committed))
        .forEach(
            (name, partitions) -> {
              TopicImage topic = image.topic(name);
              Uuid id = topic == null ? Uuid.ZERO : topic.id();
              if (visible.test(name) && (!byId || !id.isZero())) {
                // these versions cannot represent a topic without an ID
                all.add(new Wanted(new TopicNaming(name, id), partitions));
              }
            });
    return all;
  }

  private boolean isUnstable(GroupShard shard, String groupId, Wanted topic, int partition) {
    String name = topic.topic.name();
    return stable && name != null && shard.isUnstable(groupId, new TopicPartition(name, partition));
  }

  private ErrorCode error(Wanted topic) {
    return visible.test(topic.topic.nameOrEmpty())
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private @Nullable CommittedOffset committed(
      GroupShard shard, String groupId, Wanted topic, int partition) {
    String name = topic.topic.name();
    return name == null || !visible.test(name)
        ? null
        : shard.offset(groupId, new TopicPartition(name, partition));
  }

  private static long offset(@Nullable CommittedOffset committed) {
    return committed == null ? NONE_COMMITTED : committed.offset();
  }

  private static int epoch(@Nullable CommittedOffset committed) {
    return committed == null ? NO_EPOCH : committed.leaderEpoch();
  }

  private static String metadata(@Nullable CommittedOffset committed) {
    return committed == null ? "" : committed.metadata();
  }
}
