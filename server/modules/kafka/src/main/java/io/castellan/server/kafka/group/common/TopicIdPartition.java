package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;

/** A partition identified by topic id, so that a recreated topic has different partitions. */
public record TopicIdPartition(Uuid topicId, int partition)
    implements Comparable<TopicIdPartition> {

  /** Orders by topic id, then by partition number. */
  @Override
  public int compareTo(TopicIdPartition other) {
    int byTopic = topicId.compareTo(other.topicId);
    return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
  }

  /** Converts partitions to one entry per topic. Topics and partition numbers are sorted. */
  public static <T> List<T> byTopic(
      Set<TopicIdPartition> partitions, BiFunction<Uuid, List<Integer>, T> entry) {
    Map<Uuid, List<Integer>> topics = new TreeMap<>();
    for (TopicIdPartition partition : new TreeSet<>(partitions)) {
      topics
          .computeIfAbsent(partition.topicId(), id -> new ArrayList<>())
          .add(partition.partition());
    }
    return topics.entrySet().stream()
        .map(topic -> entry.apply(topic.getKey(), topic.getValue()))
        .toList();
  }

  /** Like {@link #byTopic}, but with topic names. Omits topics that no longer exist. */
  public static <T> List<T> byExistingTopic(
      Set<TopicIdPartition> partitions,
      ClusterImage image,
      BiFunction<TopicImage, List<Integer>, T> entry) {
    List<T> topics = new ArrayList<>();
    for (Map.Entry<Uuid, List<Integer>> numbers : byTopic(partitions, Map::entry)) {
      TopicImage topic = image.topic(numbers.getKey());
      if (topic != null) {
        topics.add(entry.apply(topic, numbers.getValue()));
      }
    }
    return topics;
  }

  /** The inverse of {@link #byTopic}. */
  public static <T> Set<TopicIdPartition> setOf(
      Collection<T> topics, Function<T, Uuid> topicId, Function<T, Collection<Integer>> numbers) {
    Set<TopicIdPartition> partitions = new HashSet<>();
    for (T topic : topics) {
      for (int number : numbers.apply(topic)) {
        partitions.add(new TopicIdPartition(topicId.apply(topic), number));
      }
    }
    return partitions;
  }
}
