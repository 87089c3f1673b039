package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TopicInfo;
import io.castellan.server.kafka.group.common.GroupException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Enforces equal partition counts within each copartition group, so that joined records with equal
 * keys reach the same task. The source topics determine the count. If the group has no source
 * topics, the repartition topics with a fixed count determine it. The other repartition topics
 * adopt that count.
 */
final class CopartitionedTopicsEnforcer {
  private final PartitionCounts counts;

  CopartitionedTopicsEnforcer(PartitionCounts counts) {
    this.counts = counts;
  }

  /**
   * Aligns the partition counts of a subtopology's copartition groups. Returns the error message if
   * they conflict, or null.
   */
  @Nullable String enforce(Subtopology subtopology) throws GroupException {
    for (CopartitionGroup group : subtopology.copartitionGroups()) {
      SortedMap<String, Integer> sources = new TreeMap<>();
      for (short index : group.sourceTopics()) {
        String topic = topicAt(subtopology.sourceTopics(), index);
        sources.put(topic, counts.of(topic));
      }
      SortedMap<String, Integer> fixed = new TreeMap<>();
      SortedMap<String, Integer> flexible = new TreeMap<>();
      for (short index : group.repartitionSourceTopics()) {
        TopicInfo topic = topicAt(subtopology.repartitionSourceTopics(), index);
        (PartitionCounts.isFixed(topic) ? fixed : flexible)
            .put(topic.name(), counts.of(topic.name()));
      }
      String error = alignPartitionCounts(sources, fixed, flexible);
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  private static <T> T topicAt(List<T> topics, short index) throws GroupException {
    if (index < 0 || index >= topics.size()) {
      throw PartitionCounts.invalidTopology(
          "Copartition group refers to topic index "
              + index
              + ", but the number of topics is "
              + topics.size()
              + ".");
    }
    return topics.get(index);
  }

  private @Nullable String alignPartitionCounts(
      SortedMap<String, Integer> sources,
      SortedMap<String, Integer> fixed,
      SortedMap<String, Integer> flexible) {
    SortedMap<String, Integer> authoritative = sources.isEmpty() ? fixed : sources;
    if (new HashSet<>(authoritative.values()).size() > 1) {
      SortedMap<String, Integer> reportedTopics = new TreeMap<>(authoritative);
      if (sources.isEmpty()) {
        // If the copartition group has no source topics, the error message lists all of its
        // repartition topics.
        reportedTopics.putAll(flexible);
      }
      return "Following topics do not have the same number of partitions: [" + reportedTopics + "]";
    }
    SortedMap<String, Integer> reference = authoritative.isEmpty() ? flexible : authoritative;
    int count = reference.isEmpty() ? 0 : Collections.max(reference.values());
    for (Map.Entry<String, Integer> topic : fixed.entrySet()) {
      if (topic.getValue() != count) {
        return String.format(
            "Number of partitions [%d] of repartition topic [%s] doesn't match number of partitions"
                + " [%d] of the source topic.",
            topic.getValue(), topic.getKey(), count);
      }
    }
    flexible.keySet().forEach(topic -> counts.setRequiredCount(topic, count));
    return null;
  }
}
