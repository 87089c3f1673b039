package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TopicInfo;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Enforces equal partition counts within each copartition group, so that joined records with equal
 * keys reach the same task. Source topics determine the count or, if there are none, repartition
 * topics with a fixed count. The other repartition topics adopt it.
 */
final class Copartitioning {
  private final PartitionCounts counts;

  Copartitioning(PartitionCounts counts) {
    this.counts = counts;
  }

  /**
   * Aligns the partition counts of a subtopology's copartition groups. Returns the error message if
   * they conflict, or null.
   */
  @Nullable String objection(Subtopology part) throws Refusal {
    for (CopartitionGroup group : part.copartitionGroups()) {
      SortedMap<String, Integer> sources = new TreeMap<>();
      for (short index : group.sourceTopics()) {
        String topic = at(part.sourceTopics(), index);
        sources.put(topic, counts.of(topic));
      }
      SortedMap<String, Integer> fixed = new TreeMap<>();
      SortedMap<String, Integer> free = new TreeMap<>();
      for (short index : group.repartitionSourceTopics()) {
        TopicInfo topic = at(part.repartitionSourceTopics(), index);
        (PartitionCounts.isFixed(topic) ? fixed : free).put(topic.name(), counts.of(topic.name()));
      }
      String objection = settle(sources, fixed, free);
      if (objection != null) {
        return objection;
      }
    }
    return null;
  }

  private static <T> T at(List<T> topics, short index) throws Refusal {
    if (index < 0 || index >= topics.size()) {
      throw PartitionCounts.invalid(
          "Copartition group refers to topic index "
              + index
              + ", but the number of topics is "
              + topics.size()
              + ".");
    }
    return topics.get(index);
  }

  private @Nullable String settle(
      SortedMap<String, Integer> sources,
      SortedMap<String, Integer> fixed,
      SortedMap<String, Integer> free) {
    SortedMap<String, Integer> leaders = sources.isEmpty() ? fixed : sources;
    if (new HashSet<>(leaders.values()).size() > 1) {
      SortedMap<String, Integer> named = new TreeMap<>(leaders);
      if (sources.isEmpty()) {
        named.putAll(free); // the message lists all repartition topics
      }
      return "Following topics do not have the same number of partitions: [" + named + "]";
    }
    SortedMap<String, Integer> guiding = leaders.isEmpty() ? free : leaders;
    int count = guiding.isEmpty() ? 0 : Collections.max(guiding.values());
    for (Map.Entry<String, Integer> topic : fixed.entrySet()) {
      if (topic.getValue() != count) {
        return String.format(
            "Number of partitions [%d] of repartition topic [%s] doesn't match number of partitions"
                + " [%d] of the source topic.",
            topic.getValue(), topic.getKey(), count);
      }
    }
    free.keySet().forEach(topic -> counts.want(topic, count));
    return null;
  }
}
