package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.Uuid;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A partition identified by topic id, so that a recreated topic has different partitions. */
public record TopicIdPartition(Uuid topicId, int partition)
    implements Comparable<TopicIdPartition> {

  /** Orders by topic id, then by partition number. */
  @Override
  public int compareTo(TopicIdPartition other) {
    int byTopic = topicId.compareTo(other.topicId);
    return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
  }

  /** Returns the sorted partition numbers of each topic. */
  public static Map<Uuid, List<Integer>> byTopic(Set<TopicIdPartition> partitions) {
    Map<Uuid, List<Integer>> topics = new TreeMap<>();
    for (TopicIdPartition partition : new TreeSet<>(partitions)) {
      topics
          .computeIfAbsent(partition.topicId(), id -> new ArrayList<>())
          .add(partition.partition());
    }
    return topics;
  }
}
