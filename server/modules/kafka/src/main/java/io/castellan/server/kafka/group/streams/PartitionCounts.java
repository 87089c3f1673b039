package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TopicInfo;
import io.castellan.server.kafka.group.common.GroupException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * Computes the partition counts of a topology's topics, including those to be created. Unless the
 * application fixes its count, a repartition topic gets as many partitions as the largest input of
 * the subtopology that writes it. Counts therefore propagate downstream from the source topics.
 */
final class PartitionCounts {
  private final List<Subtopology> subtopologies;
  private final ToIntFunction<String> existingPartitionCount;
  private final Map<String, Integer> requiredCounts = new HashMap<>();

  /**
   * Creates a calculator for a topology.
   *
   * @param existingPartitionCount returns a topic's partition count in the cluster; 0 if it does
   *     not exist
   */
  PartitionCounts(List<Subtopology> subtopologies, ToIntFunction<String> existingPartitionCount) {
    this.subtopologies = subtopologies;
    this.existingPartitionCount = existingPartitionCount;
  }

  /** Returns the partition count of an input topic. */
  int of(String topic) throws GroupException {
    int count = countOrZero(topic);
    if (count == 0) {
      throw invalidTopology("Topic " + topic + " would have no partitions.");
    }
    return count;
  }

  /**
   * Returns the partition count that a repartition topic needs, regardless of its current count.
   */
  int requiredCount(String topic) {
    return Objects.requireNonNull(requiredCounts.get(topic), topic);
  }

  /** Returns whether the application specifies the topic's partition count. */
  static boolean isFixed(TopicInfo topic) {
    return topic.partitions() > 0;
  }

  /** Sets the partition count that a repartition topic needs. */
  void setRequiredCount(String topic, int count) {
    requiredCounts.put(topic, count);
  }

  /**
   * Propagates partition counts from input topics to the repartition topics downstream. Topics are
   * processed in descending order of partition count, so each subtopology is visited once.
   * Repartition topics that form a cycle get a count if a topic with a known count feeds into the
   * cycle.
   */
  void propagate() throws GroupException {
    Map<String, List<Subtopology>> readers = new HashMap<>();
    Set<String> unresolved = new HashSet<>();
    for (Subtopology subtopology : subtopologies) {
      for (String topic : subtopology.sourceTopics()) {
        readers.computeIfAbsent(topic, name -> new ArrayList<>()).add(subtopology);
      }
      for (TopicInfo topic : subtopology.repartitionSourceTopics()) {
        readers.computeIfAbsent(topic.name(), name -> new ArrayList<>()).add(subtopology);
        if (isFixed(topic)) {
          setRequiredCount(topic.name(), topic.partitions());
        } else {
          unresolved.add(topic.name());
        }
      }
    }
    unresolved.removeAll(requiredCounts.keySet());
    List<String> knownTopics = new ArrayList<>(readers.keySet());
    knownTopics.removeAll(unresolved);
    knownTopics.sort(Comparator.comparingInt(this::countOrZero).reversed());
    propagateFrom(new ArrayDeque<>(knownTopics), readers, unresolved);
    if (!unresolved.isEmpty()) {
      throw unresolvableError(unresolved);
    }
  }

  private void propagateFrom(
      Deque<String> reached, Map<String, List<Subtopology>> readers, Set<String> unresolved) {
    Set<Subtopology> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    while (!reached.isEmpty()) {
      String topic = reached.removeFirst();
      for (Subtopology reader : readers.getOrDefault(topic, List.of())) {
        if (!visited.add(reader)) {
          continue;
        }
        for (String sink : reader.repartitionSinkTopics()) {
          if (unresolved.remove(sink)) {
            setRequiredCount(sink, countOrZero(topic));
            // Put the repartition topic at the front of the queue, so that larger partition counts
            // propagate downstream before smaller ones.
            reached.addFirst(sink);
          }
        }
      }
    }
  }

  private GroupException unresolvableError(Set<String> unresolved) {
    Set<String> written = new HashSet<>();
    subtopologies.forEach(subtopology -> written.addAll(subtopology.repartitionSinkTopics()));
    return invalidTopology(
        written.containsAll(unresolved)
            ? "Failed to compute number of partitions for all repartition topics. There may be"
                + " loops in the topology that cannot be resolved."
            : "Failed to compute number of partitions for all repartition topics, because a"
                + " repartition source topic is never used as a sink topic.");
  }

  private int countOrZero(String topic) {
    Integer count = requiredCounts.get(topic);
    return count == null ? existingPartitionCount.applyAsInt(topic) : count;
  }

  /** Returns a STREAMS_INVALID_TOPOLOGY error. */
  static GroupException invalidTopology(String message) {
    return new GroupException(ErrorCode.STREAMS_INVALID_TOPOLOGY, message);
  }
}
