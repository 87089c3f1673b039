package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.CommittedOffset;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.handler.TopicNameOrId;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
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
 * Selects the partitions that an OffsetFetch request asks for in one group, and builds their
 * response entries. Immutable.
 */
final class OffsetFetchPartitionSelector {
  private static final long NO_OFFSET = -1;
  private static final int NO_EPOCH = -1;

  private record RequestedTopic(TopicNameOrId topic, List<Integer> partitions) {}

  /** The requested topics, or null for all partitions for which the group has offsets. */
  private final @Nullable List<RequestedTopic> requested;

  private final ClusterImage image;
  private final boolean byId;
  private final boolean requireStable;

  /** Tests whether the client may describe a topic. */
  private final Predicate<String> isAuthorized;

  private OffsetFetchPartitionSelector(
      @Nullable List<RequestedTopic> requested,
      ClusterImage image,
      boolean byId,
      boolean requireStable,
      Predicate<String> isAuthorized) {
    this.isAuthorized = isAuthorized;
    this.requested = requested;
    this.image = image;
    this.byId = byId;
    this.requireStable = requireStable;
  }

  /**
   * Creates the query for a request before version 8.
   *
   * @param requireStable whether to return an error for offsets that an open transaction may still
   *     change (KIP-447)
   */
  static OffsetFetchPartitionSelector forSingleGroup(
      @Nullable List<OffsetFetch.Request.Topic> topics,
      ClusterImage image,
      boolean requireStable,
      Predicate<String> isAuthorized) {
    return new OffsetFetchPartitionSelector(
        topics == null
            ? null
            : deduplicate(
                topics,
                topic -> new TopicNameOrId(topic.name(), Uuid.ZERO),
                OffsetFetch.Request.Topic::partitionIndexes),
        image,
        false,
        requireStable,
        isAuthorized);
  }

  static OffsetFetchPartitionSelector forBatchedGroup(
      @Nullable List<OffsetFetch.Request.Topics> topics,
      ClusterImage image,
      boolean byId,
      boolean requireStable,
      Predicate<String> isAuthorized) {
    return new OffsetFetchPartitionSelector(
        topics == null
            ? null
            : deduplicate(
                topics,
                topic -> TopicNameOrId.of(image, byId, topic.name(), topic.topicId()),
                OffsetFetch.Request.Topics::partitionIndexes),
        image,
        byId,
        requireStable,
        isAuthorized);
  }

  /**
   * Removes duplicate partitions from an OffsetFetch request. Otherwise a small request could
   * produce a huge response, because each four-byte partition index can return kilobytes of offset
   * metadata.
   */
  private static <T> List<RequestedTopic> deduplicate(
      List<T> topics,
      Function<T, TopicNameOrId> topicRefOf,
      Function<T, List<Integer>> partitions) {
    Map<TopicNameOrId, Set<Integer>> requested = new LinkedHashMap<>();
    for (T topic : topics) {
      requested
          .computeIfAbsent(topicRefOf.apply(topic), name -> new LinkedHashSet<>())
          .addAll(partitions.apply(topic));
    }
    return requested.entrySet().stream()
        .map(topic -> new RequestedTopic(topic.getKey(), List.copyOf(topic.getValue())))
        .toList();
  }

  /** Returns the topic entries of an OffsetFetch response before version 8. */
  List<OffsetFetch.Response.Topic> topics(GroupCoordinatorShard shard, String groupId) {
    List<OffsetFetch.Response.Topic> topics = new ArrayList<>();
    for (RequestedTopic topic : requestedTopics(shard, groupId)) {
      topics.add(
          new OffsetFetch.Response.Topic(
              topic.topic.nameOrEmpty(),
              partitions(
                  shard, groupId, topic, error(topic), OffsetFetch.Response.Partition::new)));
    }
    return topics;
  }

  /**
   * Returns the topic entries with the given error on every partition, since OffsetFetch version 1
   * has no top-level error.
   */
  List<OffsetFetch.Response.Topic> topicsWithError(ErrorCode error) {
    List<OffsetFetch.Response.Topic> topics = new ArrayList<>();
    for (RequestedTopic topic : requested == null ? List.<RequestedTopic>of() : requested) {
      topics.add(
          new OffsetFetch.Response.Topic(
              topic.topic.nameOrEmpty(),
              topic.partitions.stream()
                  .map(partition ->
                      new OffsetFetch.Response.Partition(
                          partition, NO_OFFSET, NO_EPOCH, "", error.code()))
                  .toList()));
    }
    return topics;
  }

  /** Returns one group's topic entries for an OffsetFetch response of version 8 or later. */
  List<OffsetFetch.Response.Topics> groupTopics(GroupCoordinatorShard shard, String groupId) {
    List<OffsetFetch.Response.Topics> topics = new ArrayList<>();
    // As in Apache Kafka, the refused topics come last.
    List<OffsetFetch.Response.Topics> refused = new ArrayList<>();
    for (RequestedTopic topic : requestedTopics(shard, groupId)) {
      ErrorCode error = topic.topic.name() == null ? ErrorCode.UNKNOWN_TOPIC_ID : error(topic);
      List<OffsetFetch.Response.Partitions> partitions =
          partitions(shard, groupId, topic, error, OffsetFetch.Response.Partitions::new);
      (error == ErrorCode.NONE ? topics : refused)
          .add(
              new OffsetFetch.Response.Topics(
                  topic.topic.nameOrEmpty(), topic.topic.id(), partitions));
    }
    topics.addAll(refused);
    return topics;
  }

  private interface PartitionEncoder<P> {
    P encode(int partition, long offset, int leaderEpoch, String metadata, short errorCode);
  }

  private <P> List<P> partitions(
      GroupCoordinatorShard shard,
      String groupId,
      RequestedTopic topic,
      ErrorCode error,
      PartitionEncoder<P> encoder) {
    List<P> partitions = new ArrayList<>();
    for (int partition : topic.partitions) {
      boolean unstable = error == ErrorCode.NONE && isUnstable(shard, groupId, topic, partition);
      CommittedOffset found = unstable ? null : committed(shard, groupId, topic, partition);
      short code = (unstable ? ErrorCode.UNSTABLE_OFFSET_COMMIT : error).code();
      partitions.add(
          found == null
              ? encoder.encode(partition, NO_OFFSET, NO_EPOCH, "", code)
              : encoder.encode(
                  partition, found.offset(), found.leaderEpoch(), found.metadata(), code));
    }
    return partitions;
  }

  private List<RequestedTopic> requestedTopics(GroupCoordinatorShard shard, String groupId) {
    return requested == null ? allCommittedTopics(shard.offsets(groupId).keySet()) : requested;
  }

  private List<RequestedTopic> allCommittedTopics(Collection<TopicPartition> committed) {
    List<RequestedTopic> all = new ArrayList<>();
    TopicPartition.byTopic(new TreeSet<>(committed))
        .forEach((name, partitions) -> {
          TopicImage topic = image.topic(name);
          Uuid id = topic == null ? Uuid.ZERO : topic.id();
          if (isAuthorized.test(name) && (!byId || !id.isZero())) {
            // Skip a topic that has no ID if this response version identifies topics by ID.
            all.add(new RequestedTopic(new TopicNameOrId(name, id), partitions));
          }
        });
    return all;
  }

  private boolean isUnstable(
      GroupCoordinatorShard shard, String groupId, RequestedTopic topic, int partition) {
    String name = topic.topic.name();
    return requireStable
        && name != null
        && shard.hasPendingOffset(groupId, new TopicPartition(name, partition));
  }

  private ErrorCode error(RequestedTopic topic) {
    return isAuthorized.test(topic.topic.nameOrEmpty())
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private @Nullable CommittedOffset committed(
      GroupCoordinatorShard shard, String groupId, RequestedTopic topic, int partition) {
    String name = topic.topic.name();
    return name == null || !isAuthorized.test(name)
        ? null
        : shard.offset(groupId, new TopicPartition(name, partition));
  }
}
