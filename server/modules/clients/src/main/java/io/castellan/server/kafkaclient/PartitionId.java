package io.castellan.server.kafkaclient;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** A partition, identified by its topic's name and its index. */
public record PartitionId(String topic, int partition) implements Comparable<PartitionId> {
  private static final Comparator<PartitionId> ORDER =
      Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::partition);

  /**
   * Builds the topics of a request, sorted by name, each with its partitions in the order given.
   */
  public static <V, P, T> List<T> byTopic(
      Map<PartitionId, V> values,
      BiFunction<Integer, V, P> partition,
      BiFunction<String, List<P>, T> topic) {
    Map<String, List<P>> topics = new TreeMap<>();
    values.forEach((id, value) ->
        topics
            .computeIfAbsent(id.topic(), name -> new ArrayList<>())
            .add(partition.apply(id.partition(), value)));
    return topics.entrySet().stream().map(e -> topic.apply(e.getKey(), e.getValue())).toList();
  }

  /** Builds the topics of a request that has only the indexes of its partitions. */
  public static <T> List<T> byTopic(
      Collection<PartitionId> ids, BiFunction<String, List<Integer>, T> topic) {
    Map<PartitionId, PartitionId> sorted = new TreeMap<>();
    ids.forEach(id -> sorted.put(id, id));
    return byTopic(sorted, (index, id) -> index, topic);
  }

  @Override
  public int compareTo(PartitionId other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return topic + "-" + partition;
  }
}
