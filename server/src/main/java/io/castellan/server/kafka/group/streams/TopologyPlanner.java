package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TopicInfo;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.streams.TopologyPlan.InternalTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a topology against the cluster's topics: determines the required internal topics, their
 * partition counts, and any problem that prevents tasks from running. Each instance is used once.
 */
final class TopologyPlanner {
  private static final int NAMED_TOPICS = 3;

  private final List<Subtopology> subtopologies;
  private final ToIntFunction<String> existing;
  private final PartitionCounts counts;

  /**
   * The required internal topics by name. A HashMap, so that status messages list them in the same
   * order as Apache Kafka.
   */
  private final Map<String, InternalTopic> needed = new HashMap<>();

  private TopologyPlanner(List<Subtopology> subtopologies, ToIntFunction<String> existing) {
    this.subtopologies = subtopologies;
    this.existing = existing;
    this.counts = new PartitionCounts(subtopologies, existing);
  }

  /**
   * Configures a topology.
   *
   * @param existing returns a topic's partition count in the cluster; 0 if it does not exist
   * @throws Refusal if the topology is invalid regardless of which topics exist
   */
  static TopologyPlan plan(Topology topology, ToIntFunction<String> existing) throws Refusal {
    List<Subtopology> sorted = new ArrayList<>(topology.subtopologies());
    sorted.sort((a, b) -> a.subtopologyId().compareTo(b.subtopologyId()));
    TopologyPlanner planner = new TopologyPlanner(sorted, existing);
    Status obstacle = planner.obstacle();
    return obstacle == null ? planner.plan() : new TopologyPlan(List.of(), List.of(), obstacle);
  }

  /**
   * Returns the status for missing or incorrectly copartitioned source topics, which only the user
   * can fix; null if there are none.
   */
  private @Nullable Status obstacle() throws Refusal {
    Set<String> missing = new TreeSet<>();
    subtopologies.forEach(part -> missing.addAll(part.sourceTopics()));
    missing.removeIf(topic -> existing.applyAsInt(topic) > 0);
    if (!missing.isEmpty()) {
      return new Status(
          Status.Code.MISSING_SOURCE_TOPICS, "Source topics " + some(missing) + " are missing.");
    }
    counts.spread();
    Copartitioning copartitioning = new Copartitioning(counts);
    for (Subtopology part : subtopologies) {
      String objection = copartitioning.objection(part);
      if (objection != null) {
        return new Status(Status.Code.INCORRECTLY_PARTITIONED_TOPICS, objection);
      }
    }
    return null;
  }

  private TopologyPlan plan() throws Refusal {
    List<TopologyPlan.Part> parts = new ArrayList<>();
    for (Subtopology part : subtopologies) {
      parts.add(plan(part));
    }
    for (InternalTopic topic : List.copyOf(needed.values())) {
      int found = existing.applyAsInt(topic.name());
      if (found == topic.partitionCount()) {
        needed.remove(topic.name());
      } else if (found > 0) {
        return new TopologyPlan(List.of(), List.of(), wrongSize(topic, found));
      }
    }
    return new TopologyPlan(
        parts,
        List.copyOf(needed.values()),
        needed.isEmpty()
            ? null
            : new Status(
                Status.Code.MISSING_INTERNAL_TOPICS,
                "Internal topics are missing: " + some(needed.keySet())));
  }

  private TopologyPlan.Part plan(Subtopology part) throws Refusal {
    Set<String> inputs = new LinkedHashSet<>(part.sourceTopics());
    part.repartitionSourceTopics().forEach(topic -> inputs.add(topic.name()));
    int taskCount = 0;
    for (String topic : inputs) {
      taskCount = Math.max(taskCount, counts.of(topic));
    }
    if (taskCount == 0) {
      throw PartitionCounts.invalid(
          "No source topics found for subtopology " + part.subtopologyId());
    }
    Map<String, Integer> internal = new TreeMap<>();
    for (TopicInfo topic : part.repartitionSourceTopics()) {
      internal.put(topic.name(), need(topic, counts.wanted(topic.name())));
    }
    for (TopicInfo topic : part.stateChangelogTopics()) {
      if (!part.sourceTopics().contains(topic.name())) {
        // otherwise the source topic doubles as the changelog
        internal.put(topic.name(), need(topic, taskCount));
      }
    }
    return new TopologyPlan.Part(
        part.subtopologyId(),
        taskCount,
        !part.stateChangelogTopics().isEmpty(),
        List.copyOf(inputs),
        internal);
  }

  private int need(TopicInfo topic, int partitionCount) {
    Map<String, String> config = new TreeMap<>();
    topic.topicConfigs().forEach(own -> config.put(own.key(), own.value()));
    needed.put(
        topic.name(),
        new InternalTopic(
            topic.name(),
            partitionCount,
            topic.replicationFactor() == 0 ? -1 : topic.replicationFactor(),
            config));
    return partitionCount;
  }

  private static Status wrongSize(InternalTopic topic, int found) {
    return new Status(
        Status.Code.INCORRECTLY_PARTITIONED_TOPICS,
        String.format(
            "Existing topic %s has different number of partitions: expected %d, found %d",
            topic.name(), topic.partitionCount(), found));
  }

  /** Lists the first few topics and the number of remaining ones. */
  private static String some(Collection<String> topics) {
    String named = topics.stream().limit(NAMED_TOPICS).collect(Collectors.joining(", "));
    return topics.size() <= NAMED_TOPICS
        ? named
        : named + " and " + (topics.size() - NAMED_TOPICS) + " additional topics";
  }
}
