package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.partition.HostedPartitionHandle;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Derives each topic's incoming traffic from the growth of the leader logs between samples. Data
 * that a log had before this broker became its leader is not counted. Owned by the MBean lane; the
 * counts are readable from any thread.
 */
final class TopicTrafficSampler {
  /** The incoming messages and bytes of one topic. */
  record Counts(AtomicLong messages, AtomicLong bytes) {}

  private record LogPosition(long endOffset, long bytes) {}

  private final Map<String, Counts> topics = new HashMap<>();
  private Map<TopicPartition, LogPosition> lastPositions = new HashMap<>();

  /**
   * Adds the growth of each leader replica's log since the last sample to its topic's message and
   * byte counts.
   */
  void sample(HostedPartitionRegistry partitions) {
    Map<TopicPartition, LogPosition> positions = new HashMap<>();
    partitions
        .all()
        .filter(partition -> partition.role().isLeader())
        .forEach(partition -> sample(partition, positions));
    lastPositions = positions;
  }

  private void sample(HostedPartitionHandle partition, Map<TopicPartition, LogPosition> positions) {
    TopicPartition topicPartition = partition.topicPartition();
    LogPosition current =
        new LogPosition(partition.view().logEndOffset(), partition.readableBytes());
    LogPosition before = lastPositions.getOrDefault(topicPartition, current);
    Counts counts =
        topics.computeIfAbsent(
            topicPartition.topic(), topic -> new Counts(new AtomicLong(), new AtomicLong()));
    counts.messages.addAndGet(Math.max(0, current.endOffset - before.endOffset));
    counts.bytes.addAndGet(Math.max(0, current.bytes - before.bytes));
    positions.put(topicPartition, current);
  }

  /**
   * Returns the incoming message and byte counts of each topic that has or had a partition led by
   * this broker.
   */
  Map<String, Counts> topics() {
    return topics;
  }

  void remove(String topic) {
    topics.remove(topic);
  }
}
