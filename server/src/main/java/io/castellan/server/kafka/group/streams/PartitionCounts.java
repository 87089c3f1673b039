package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TopicInfo;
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
  private final ToIntFunction<String> existing;
  private final Map<String, Integer> wanted = new HashMap<>();

  /**
   * Creates the counts for a topology.
   *
   * @param existing returns a topic's partition count in the cluster; 0 if it does not exist
   */
  PartitionCounts(List<Subtopology> subtopologies, ToIntFunction<String> existing) {
    this.subtopologies = subtopologies;
    this.existing = existing;
  }

  /** Returns the partition count of an input topic. */
  int of(String topic) throws Refusal {
    int count = countOrZero(topic);
    if (count == 0) {
      throw invalid("Topic " + topic + " would have no partitions.");
    }
    return count;
  }

  /**
   * Returns the partition count that a repartition topic needs, regardless of its current count.
   */
  int wanted(String topic) {
    return Objects.requireNonNull(wanted.get(topic), topic);
  }

  /** Returns whether the application specifies the topic's partition count. */
  static boolean isFixed(TopicInfo topic) {
    return topic.partitions() > 0;
  }

  /** Sets the partition count that a repartition topic needs. */
  void want(String topic, int count) {
    wanted.put(topic, count);
  }

  /**
   * Propagates counts through the topology, largest first, so each subtopology is visited once. A
   * cycle is resolvable as long as some known count feeds into it.
   */
  void spread() throws Refusal {
    Map<String, List<Subtopology>> readers = new HashMap<>();
    Set<String> open = new HashSet<>();
    for (Subtopology part : subtopologies) {
      for (String topic : part.sourceTopics()) {
        readers.computeIfAbsent(topic, name -> new ArrayList<>()).add(part);
      }
      for (TopicInfo topic : part.repartitionSourceTopics()) {
        readers.computeIfAbsent(topic.name(), name -> new ArrayList<>()).add(part);
        if (isFixed(topic)) {
          want(topic.name(), topic.partitions());
        } else {
          open.add(topic.name());
        }
      }
    }
    open.removeAll(wanted.keySet());
    List<String> springs = new ArrayList<>(readers.keySet());
    springs.removeAll(open);
    springs.sort(Comparator.comparingInt(this::countOrZero).reversed());
    flow(new ArrayDeque<>(springs), readers, open);
    if (!open.isEmpty()) {
      throw undecidable(open);
    }
  }

  private void flow(
      Deque<String> reached, Map<String, List<Subtopology>> readers, Set<String> open) {
    Set<Subtopology> passed = Collections.newSetFromMap(new IdentityHashMap<>());
    while (!reached.isEmpty()) {
      String topic = reached.removeFirst();
      for (Subtopology reader : readers.getOrDefault(topic, List.of())) {
        if (!passed.add(reader)) {
          continue;
        }
        for (String sink : reader.repartitionSinkTopics()) {
          if (open.remove(sink)) {
            want(sink, countOrZero(topic));
            reached.addFirst(sink); // process it before any smaller count
          }
        }
      }
    }
  }

  private Refusal undecidable(Set<String> open) {
    Set<String> written = new HashSet<>();
    subtopologies.forEach(part -> written.addAll(part.repartitionSinkTopics()));
    return invalid(
        written.containsAll(open)
            ? "Failed to compute number of partitions for all repartition topics. There may be"
                + " loops in the topology that cannot be resolved."
            : "Failed to compute number of partitions for all repartition topics, because a"
                + " repartition source topic is never used as a sink topic.");
  }

  private int countOrZero(String topic) {
    Integer count = wanted.get(topic);
    return count == null ? existing.applyAsInt(topic) : count;
  }

  /** Returns a STREAMS_INVALID_TOPOLOGY error. */
  static Refusal invalid(String message) {
    return new Refusal(ErrorCode.STREAMS_INVALID_TOPOLOGY, message);
  }
}
