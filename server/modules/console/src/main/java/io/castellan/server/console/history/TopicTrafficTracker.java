package io.castellan.server.console.history;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Estimates each topic's incoming traffic from successive samples of its partitions' end offsets
 * and log sizes. Not thread-safe.
 */
final class TopicTrafficTracker {
  private Map<PartitionId, PartitionTrafficEstimator> partitions = new HashMap<>();

  /** The time of the previous sample of the partitions' end offsets, or -1 if it is not known. */
  private long previousMs;

  /**
   * Creates a tracker of topic traffic.
   *
   * @param emptyAtMs a recent time at which the cluster had no topics, or -1 if no such time is
   *     known
   */
  TopicTrafficTracker(long emptyAtMs) {
    previousMs = emptyAtMs;
  }

  /**
   * Fetches the end offsets, and returns each topic's traffic since the previous call.
   *
   * @param onFailure receives the message for each broker that did not respond
   */
  Map<String, PartitionTrafficEstimator.Rate> update(
      KafkaClusterClient kafka,
      long nowMs,
      List<Metadata.Response.Topic> topics,
      Map<PartitionId, Long> sizes,
      Consumer<String> onFailure) {
    Map<PartitionId, Long> endOffsets = kafka.leaders(topics).offsets(TopicCalls.LATEST, onFailure);
    if (previousMs >= 0) {
      trackNewPartitions(kafka, topics, endOffsets, sizes, onFailure);
    }
    Map<PartitionId, PartitionTrafficEstimator> existing = new HashMap<>();
    Map<String, PartitionTrafficEstimator.Rate> rates = new HashMap<>();
    for (Metadata.Response.Topic topic : topics) {
      for (Metadata.Response.Partition partition : topic.partitions()) {
        PartitionId id = new PartitionId(String.valueOf(topic.name()), partition.partitionIndex());
        Long endOffset = endOffsets.get(id);
        long size = sizes.getOrDefault(id, PartitionTrafficEstimator.UNKNOWN_SIZE);
        PartitionTrafficEstimator progress = partitions.get(id);
        PartitionTrafficEstimator.Rate rate = PartitionTrafficEstimator.Rate.UNKNOWN;
        if (partition.leaderId() < 0) {
          rate = PartitionTrafficEstimator.Rate.ZERO;
        } else if (endOffset != null && progress != null) {
          rate = progress.advance(nowMs, endOffset, size);
        } else if (endOffset != null) {
          progress = new PartitionTrafficEstimator(nowMs, endOffset, size);
        }
        if (progress != null) {
          existing.put(id, progress);
        }
        rates.merge(id.topic(), rate, PartitionTrafficEstimator.Rate::plus);
      }
    }
    partitions = existing;
    previousMs = nowMs;
    return rates;
  }

  /**
   * Starts tracking new partitions, by looking up the offsets that they had at the time of the
   * previous metric sample. A partition may be old and only now have become visible, so assuming
   * offset 0 would show a false traffic spike.
   */
  private void trackNewPartitions(
      KafkaClusterClient kafka,
      List<Metadata.Response.Topic> topics,
      Map<PartitionId, Long> endOffsets,
      Map<PartitionId, Long> sizes,
      Consumer<String> onFailure) {
    List<PartitionId> added =
        endOffsets.keySet().stream().filter(id -> !partitions.containsKey(id)).toList();
    Set<String> names = added.stream().map(PartitionId::topic).collect(Collectors.toSet());
    Map<PartitionId, Long> earlierOffsets =
        kafka
            .leaders(topics.stream().filter(topic -> names.contains(topic.name())).toList())
            .offsets(previousMs, onFailure);
    for (PartitionId id : added) {
      long offset = earlierOffsets.getOrDefault(id, Objects.requireNonNull(endOffsets.get(id)));
      long size = offset == 0 ? 0 : sizes.getOrDefault(id, PartitionTrafficEstimator.UNKNOWN_SIZE);
      partitions.put(id, new PartitionTrafficEstimator(previousMs, offset, size));
    }
  }

  /** See {@link PartitionTrafficEstimator#bytesPerRecord}. */
  double bytesPerRecord(PartitionId partition, long startOffset) {
    PartitionTrafficEstimator progress = partitions.get(partition);
    return progress == null ? Double.NaN : progress.bytesPerRecord(startOffset);
  }

  /**
   * Returns the partition's last known end offset, even if the partition is now offline. Returns -1
   * if none is known.
   */
  long endOffset(PartitionId partition) {
    PartitionTrafficEstimator progress = partitions.get(partition);
    return progress == null ? -1 : progress.endOffset();
  }
}
