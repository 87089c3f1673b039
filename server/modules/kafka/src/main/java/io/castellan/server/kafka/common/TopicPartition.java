package io.castellan.server.kafka.common;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Identifies a partition by topic name and partition index. */
public record TopicPartition(String topic, int partition) implements Comparable<TopicPartition> {

  /** Orders by topic, then by partition index. */
  @Override
  public int compareTo(TopicPartition other) {
    int byTopic = topic.compareTo(other.topic);
    return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
  }

  /** Groups partition indexes by topic, with the topics sorted by name. */
  public static SortedMap<String, List<Integer>> byTopic(Collection<TopicPartition> partitions) {
    SortedMap<String, List<Integer>> byTopic = new TreeMap<>();
    for (TopicPartition each : partitions) {
      byTopic.computeIfAbsent(each.topic, topic -> new ArrayList<>()).add(each.partition);
    }
    return byTopic;
  }

  /**
   * Returns the topic and partition in the form {@code topic-3}, which is also the name of the
   * partition's log directory.
   */
  @Override
  public String toString() {
    return topic + "-" + partition;
  }
}
