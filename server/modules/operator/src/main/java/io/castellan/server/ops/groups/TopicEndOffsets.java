package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches topic metadata and the ranges of the logs during one request, so that each topic is
 * fetched only once.
 */
final class TopicEndOffsets {
  static final String INCOMPLETE =
      "Some partitions have no available leader, so their lag is not included.";

  private final KafkaClusterClient kafka;
  private final Consumer<String> onFailure;
  private final Map<String, Metadata.Response.Topic> topics = new HashMap<>();
  private final Map<PartitionId, LogRange> logs = new HashMap<>();

  /** Creates an empty cache. {@code onFailure} receives the reasons for missing end offsets. */
  TopicEndOffsets(KafkaClusterClient kafka, Consumer<String> onFailure) {
    this.kafka = kafka;
    this.onFailure = onFailure;
  }

  /** Fetches the metadata and end offsets of those given topics that are not cached yet. */
  void load(Stream<String> names) {
    List<String> missing = names.distinct().filter(name -> !topics.containsKey(name)).toList();
    if (missing.isEmpty()) {
      return;
    }
    List<Metadata.Response.Topic> fetched = kafka.metadata(missing).topics();
    fetched.forEach(topic -> topics.put(String.valueOf(topic.name()), topic));
    PartitionLeaders leaders = kafka.leaders(fetched);
    Map<PartitionId, LogRange> ranges =
        LogRange.join(
            leaders.offsets(TopicCalls.EARLIEST, onFailure),
            leaders.offsets(TopicCalls.LATEST, onFailure));
    if (ranges.size() < fetched.stream().mapToInt(topic -> topic.partitions().size()).sum()) {
      onFailure.accept(INCOMPLETE);
    }
    logs.putAll(ranges);
  }

  /**
   * Returns whether the partition exists and the user may describe it. Its topic must already be in
   * this cache.
   */
  boolean exists(PartitionId id) {
    Metadata.Response.Topic topic = topics.get(id.topic());
    return topic != null && id.partition() >= 0 && id.partition() < topic.partitions().size();
  }

  /** Returns why a topic could not be described, or {@code NONE} if it was or is gone. */
  ErrorCode error(String name) {
    Metadata.Response.Topic topic = topics.get(name);
    return topic == null || topic.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code()
        ? ErrorCode.NONE
        : ErrorCode.forCode(topic.errorCode());
  }

  /** Returns the cached range of a partition's log, or null if it is unknown. */
  @Nullable LogRange log(PartitionId id) {
    return logs.get(id);
  }

  /** Returns a group's lag in a partition, or null if it has no position or the log is unknown. */
  @Nullable Long lag(PartitionId id, @Nullable Position position) {
    LogRange log = logs.get(id);
    return log == null || position == null ? null : position.lag(log);
  }

  /**
   * Returns the total consumer lag over the given partitions. Partitions with unknown lag are
   * skipped; if all are unknown, returns null.
   */
  @Nullable Long totalLag(Map<PartitionId, Position> positions) {
    return positions.entrySet().stream()
        .map(entry -> lag(entry.getKey(), entry.getValue()))
        .filter(Objects::nonNull)
        .reduce(Long::sum)
        .orElse(null);
  }

  /** Looks up the first record at or after a timestamp in partitions of the cached topics. */
  Map<PartitionId, TopicCalls.Found> search(Collection<PartitionId> partitions, long timestamp) {
    return kafka
        .leaders(topics.values())
        .search(PartitionLeaders.at(partitions, timestamp), false, onFailure);
  }
}
