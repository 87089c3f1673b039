package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.TopicInfo;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.streams.ConfiguredTopology.InternalTopic;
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
final class StreamsInternalTopicPlanner {
  private static final int MAX_LISTED_TOPICS = 3;

  private final List<Subtopology> subtopologies;
  private final ToIntFunction<String> existingPartitionCount;
  private final PartitionCounts counts;

  /**
   * The required internal topics by name. A HashMap, so that status messages list them in the same
   * order as Apache Kafka.
   */
  private final Map<String, InternalTopic> requiredTopics = new HashMap<>();

  private StreamsInternalTopicPlanner(
      List<Subtopology> subtopologies, ToIntFunction<String> existingPartitionCount) {
    this.subtopologies = subtopologies;
    this.existingPartitionCount = existingPartitionCount;
    this.counts = new PartitionCounts(subtopologies, existingPartitionCount);
  }

  /**
   * Resolves a streams topology against the cluster's topics.
   *
   * @param existingPartitionCount returns a topic's partition count in the cluster; 0 if it does
   *     not exist
   * @throws GroupException if the topology is invalid regardless of which topics exist
   */
  static ConfiguredTopology configure(
      Topology topology, ToIntFunction<String> existingPartitionCount) throws GroupException {
    List<Subtopology> sorted = new ArrayList<>(topology.subtopologies());
    sorted.sort((a, b) -> a.subtopologyId().compareTo(b.subtopologyId()));
    StreamsInternalTopicPlanner resolver =
        new StreamsInternalTopicPlanner(sorted, existingPartitionCount);
    StreamsGroupStatus errorStatus = resolver.validateSourceTopics();
    return errorStatus == null
        ? resolver.configure()
        : new ConfiguredTopology(List.of(), List.of(), errorStatus);
  }

  /**
   * Returns the group status to report if source topics are missing or incorrectly copartitioned,
   * or null if the source topics are valid. Only the user can fix these problems.
   */
  private @Nullable StreamsGroupStatus validateSourceTopics() throws GroupException {
    Set<String> missing = new TreeSet<>();
    subtopologies.forEach(subtopology -> missing.addAll(subtopology.sourceTopics()));
    missing.removeIf(topic -> existingPartitionCount.applyAsInt(topic) > 0);
    if (!missing.isEmpty()) {
      return new StreamsGroupStatus(
          StreamsGroupStatus.Code.MISSING_SOURCE_TOPICS,
          "Source topics " + summarize(missing) + " are missing.");
    }
    counts.propagate();
    CopartitionedTopicsEnforcer enforcer = new CopartitionedTopicsEnforcer(counts);
    for (Subtopology subtopology : subtopologies) {
      String error = enforcer.enforce(subtopology);
      if (error != null) {
        return new StreamsGroupStatus(
            StreamsGroupStatus.Code.INCORRECTLY_PARTITIONED_TOPICS, error);
      }
    }
    return null;
  }

  private ConfiguredTopology configure() throws GroupException {
    List<ConfiguredTopology.ConfiguredSubtopology> configured = new ArrayList<>();
    for (Subtopology subtopology : subtopologies) {
      configured.add(configure(subtopology));
    }
    for (InternalTopic topic : List.copyOf(requiredTopics.values())) {
      int existingCount = existingPartitionCount.applyAsInt(topic.name());
      if (existingCount == topic.partitionCount()) {
        requiredTopics.remove(topic.name());
      } else if (existingCount > 0) {
        return new ConfiguredTopology(
            List.of(), List.of(), wrongPartitionCount(topic, existingCount));
      }
    }
    return new ConfiguredTopology(
        configured,
        List.copyOf(requiredTopics.values()),
        requiredTopics.isEmpty()
            ? null
            : new StreamsGroupStatus(
                StreamsGroupStatus.Code.MISSING_INTERNAL_TOPICS,
                "Internal topics are missing: " + summarize(requiredTopics.keySet())));
  }

  private ConfiguredTopology.ConfiguredSubtopology configure(Subtopology subtopology)
      throws GroupException {
    Set<String> inputs = new LinkedHashSet<>(subtopology.sourceTopics());
    subtopology.repartitionSourceTopics().forEach(topic -> inputs.add(topic.name()));
    int taskCount = 0;
    for (String topic : inputs) {
      taskCount = Math.max(taskCount, counts.of(topic));
    }
    if (taskCount == 0) {
      throw PartitionCounts.invalidTopology(
          "No source topics found for subtopology " + subtopology.subtopologyId());
    }
    Map<String, Integer> internal = new TreeMap<>();
    for (TopicInfo topic : subtopology.repartitionSourceTopics()) {
      internal.put(topic.name(), requireTopic(topic, counts.requiredCount(topic.name())));
    }
    for (TopicInfo topic : subtopology.stateChangelogTopics()) {
      if (!subtopology.sourceTopics().contains(topic.name())) {
        // A changelog that is also a source topic is not an internal topic, so it is not created.
        internal.put(topic.name(), requireTopic(topic, taskCount));
      }
    }
    return new ConfiguredTopology.ConfiguredSubtopology(
        subtopology.subtopologyId(),
        taskCount,
        !subtopology.stateChangelogTopics().isEmpty(),
        List.copyOf(inputs),
        internal);
  }

  private int requireTopic(TopicInfo topic, int partitionCount) {
    Map<String, String> config = new TreeMap<>();
    topic.topicConfigs().forEach(entry -> config.put(entry.key(), entry.value()));
    requiredTopics.put(
        topic.name(),
        new InternalTopic(
            topic.name(),
            partitionCount,
            topic.replicationFactor() == 0 ? -1 : topic.replicationFactor(),
            config));
    return partitionCount;
  }

  private static StreamsGroupStatus wrongPartitionCount(InternalTopic topic, int existingCount) {
    return new StreamsGroupStatus(
        StreamsGroupStatus.Code.INCORRECTLY_PARTITIONED_TOPICS,
        String.format(
            "Existing topic %s has different number of partitions: expected %d, found %d",
            topic.name(), topic.partitionCount(), existingCount));
  }

  /**
   * Formats topic names for a status message: the first few names, followed by a count of the rest.
   */
  private static String summarize(Collection<String> topics) {
    String listed = topics.stream().limit(MAX_LISTED_TOPICS).collect(Collectors.joining(", "));
    return topics.size() <= MAX_LISTED_TOPICS
        ? listed
        : listed + " and " + (topics.size() - MAX_LISTED_TOPICS) + " additional topics";
  }
}
