package io.castellan.server.kafka.jmx;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Derives each topic's incoming traffic from the growth of the leader logs between samples. Data
 * that a log had before this broker became its leader is not counted. Owned by the MBean lane; the
 * counts are readable from any thread.
 */
final class TopicTraffic {
  /** The incoming messages and bytes of one topic. */
  record Counts(AtomicLong messages, AtomicLong bytes) {}

  private record Seen(long endOffset, long bytes) {}

  private final Map<String, Counts> topics = new HashMap<>();
  private Map<TopicPartition, Seen> seen = new HashMap<>();

  /** Samples the leader logs and adds their growth to the counts. */
  void look(PartitionTable partitions) {
    Map<TopicPartition, Seen> now = new HashMap<>();
    partitions.all().filter(one -> one.role().leads()).forEach(one -> look(one, now));
    seen = now;
  }

  private void look(PartitionProxy partition, Map<TopicPartition, Seen> now) {
    TopicPartition place = partition.topicPartition();
    Seen found = new Seen(partition.view().logEndOffset(), partition.readableBytes());
    Seen before = seen.getOrDefault(place, found);
    Counts counts =
        topics.computeIfAbsent(
            place.topic(), topic -> new Counts(new AtomicLong(), new AtomicLong()));
    counts.messages.addAndGet(Math.max(0, found.endOffset - before.endOffset));
    counts.bytes.addAndGet(Math.max(0, found.bytes - before.bytes));
    now.put(place, found);
  }

  /** Returns the counts of the topics that this broker leads or has led. */
  Map<String, Counts> topics() {
    return topics;
  }

  void forget(String topic) {
    topics.remove(topic);
  }
}
