package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The current log start offsets, last stable offsets and high watermarks of the requested
 * partitions of a topic.
 *
 * @param available the requested partitions whose leaders responded
 * @param warnings which partitions are missing, and why
 */
record TopicOffsets(
    Metadata.Response.Topic selected,
    int partitionCount,
    List<Bounds> available,
    List<String> warnings) {

  private static final int MAX_LISTED_PARTITIONS = 10;

  record Bounds(int partition, long logStartOffset, long lastStableOffset, long highWatermark) {}

  /**
   * Looks up the log start offset, last stable offset and high watermark of one partition, or of
   * all the topic's partitions if {@code partition} is null.
   */
  static TopicOffsets fetch(KafkaClusterClient kafka, String name, @Nullable Integer partition) {
    Metadata.Response.Topic all = kafka.topic(name);
    Metadata.Response.Topic selected =
        partition == null
            ? all
            : new Metadata.Response.Topic(
                all.errorCode(),
                all.name(),
                all.topicId(),
                all.isInternal(),
                List.of(partitionOf(all, partition)),
                all.topicAuthorizedOperations());
    PartitionLeaders leaders = kafka.leaders(List.of(selected));
    Set<String> warnings = new LinkedHashSet<>();
    // Fetch the log start offset, the last stable offset and the end offset in this order. Offsets
    // only grow, so the results satisfy start <= stable <= end.
    Map<PartitionId, Long> starts = leaders.offsets(TopicCalls.EARLIEST, warnings::add);
    Map<PartitionId, Long> stable = leaders.stableOffsets(warnings::add);
    Map<PartitionId, Long> ends = leaders.offsets(TopicCalls.LATEST, warnings::add);
    List<Bounds> available = new ArrayList<>();
    Set<Integer> missing = new TreeSet<>();
    for (Metadata.Response.Partition candidate : selected.partitions()) {
      PartitionId id = new PartitionId(name, candidate.partitionIndex());
      Long start = starts.get(id);
      Long lastStable = stable.get(id);
      Long end = ends.get(id);
      if (start == null || lastStable == null || end == null) {
        missing.add(id.partition());
      } else {
        available.add(
            new Bounds(id.partition(), start, Math.max(start, lastStable), Math.max(start, end)));
      }
    }
    if (!missing.isEmpty()) {
      warnings.add(describe(missing, "No leader is available."));
    }
    return new TopicOffsets(selected, all.partitions().size(), available, List.copyOf(warnings));
  }

  /** Returns the metadata of a partition, which must exist. */
  static Metadata.Response.Partition partitionOf(Metadata.Response.Topic topic, int partition) {
    return topic.partitions().stream()
        .filter(candidate -> candidate.partitionIndex() == partition)
        .findAny()
        .orElseThrow(() ->
            OperationException.notFound(
                "Topic "
                    + topic.name()
                    + " has no partition "
                    + partition
                    + ". Its partitions are 0 to "
                    + (topic.partitions().size() - 1)
                    + "."));
  }

  /** Returns a warning about partitions that were not read. */
  static String describe(Collection<Integer> partitions, String reason) {
    int unlisted = partitions.size() - MAX_LISTED_PARTITIONS;
    return (partitions.size() == 1 ? "Skipped partition " : "Skipped partitions ")
        + NumberAndTimeFormatter.list(partitions.stream().limit(MAX_LISTED_PARTITIONS).toList())
        + (unlisted > 0 ? " and " + NumberAndTimeFormatter.number(unlisted) + " more. " : ". ")
        + reason;
  }
}
