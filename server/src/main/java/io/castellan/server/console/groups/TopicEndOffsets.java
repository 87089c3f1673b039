package io.castellan.server.console.groups;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.console.client.CommittedOffsets;
import io.castellan.server.console.client.KafkaClusterClient;
import io.castellan.server.console.client.PartitionId;
import io.castellan.server.console.client.PartitionOffsetLookup;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches topic metadata and end offsets during one console request, so that each topic is fetched
 * only once.
 */
final class TopicEndOffsets {
  private final KafkaClusterClient kafka;
  private final Consumer<String> onFailure;
  private final Map<String, Metadata.Response.Topic> topics = new HashMap<>();
  private final Map<PartitionId, Long> endOffsets = new HashMap<>();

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
    Map<PartitionId, Long> ends =
        PartitionOffsetLookup.fetch(kafka, fetched, PartitionOffsetLookup.LATEST, onFailure);
    if (ends.size() < fetched.stream().mapToInt(topic -> topic.partitions().size()).sum()) {
      onFailure.accept("Some partitions have no available leader, so their lag is not included.");
    }
    endOffsets.putAll(ends);
  }

  /**
   * Returns whether the partition exists and the user may describe it. Its topic must already be in
   * this cache.
   */
  boolean exists(PartitionId id) {
    Metadata.Response.Topic topic = topics.get(id.topic());
    return topic != null && id.partition() >= 0 && id.partition() < topic.partitions().size();
  }

  /** Returns the cached high watermark of a partition, or null if it is unknown. */
  @Nullable Long endOffset(PartitionId id) {
    return endOffsets.get(id);
  }

  /**
   * Returns a group's lag in a partition, or null if its committed offset or the partition's end
   * offset is unknown.
   */
  @Nullable Long lag(PartitionId id, CommittedOffsets.@Nullable Position position) {
    Long end = endOffsets.get(id);
    return end == null || position == null ? null : position.lag(end);
  }

  /**
   * Returns the total consumer lag over the given partitions. Partitions with unknown lag are
   * skipped; if all are unknown, returns null.
   */
  @Nullable Long totalLag(Map<PartitionId, CommittedOffsets.Position> positions) {
    return positions.entrySet().stream()
        .map(entry -> lag(entry.getKey(), entry.getValue()))
        .filter(Objects::nonNull)
        .reduce(Long::sum)
        .orElse(null);
  }

  /**
   * Fetches the log start offsets of the given partitions, whose topics must already be in this
   * cache.
   */
  Map<PartitionId, Long> fetchStartOffsets(Collection<PartitionId> partitions) {
    Map<PartitionId, Long> starts = new HashMap<>();
    search(partitions, PartitionOffsetLookup.EARLIEST)
        .forEach((id, found) -> starts.put(id, found.offset()));
    return starts;
  }

  /**
   * Looks up the first offset at or after a timestamp in each given partition; see {@link
   * PartitionOffsetLookup#search}.
   */
  Map<PartitionId, PartitionOffsetLookup.OffsetAndTimestamp> search(
      Collection<PartitionId> partitions, long timestamp) {
    Map<PartitionId, Long> timestamps = new HashMap<>();
    partitions.forEach(id -> timestamps.put(id, timestamp));
    return PartitionOffsetLookup.search(
        kafka, PartitionOffsetLookup.leaders(topics.values()), timestamps, onFailure);
  }
}
