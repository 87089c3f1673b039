package io.castellan.server.kafka.group.streams;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A topology resolved against the cluster's topics.
 *
 * @param subtopologies the subtopologies, sorted by id; empty if source topics are missing or
 *     topics are incorrectly partitioned
 * @param topicsToCreate the missing internal topics
 * @param notReadyStatus the reason why tasks cannot run yet; null if they can
 */
public record ConfiguredTopology(
    List<ConfiguredSubtopology> subtopologies,
    List<InternalTopic> topicsToCreate,
    @Nullable StreamsGroupStatus notReadyStatus) {

  /**
   * A subtopology resolved against the cluster's topics.
   *
   * @param taskCount the maximum partition count of its input topics
   * @param isStateful whether it has changelog topics, and so can have standby tasks
   * @param inputTopics its source and repartition source topics
   * @param internalPartitionCounts the required partition count of each of its internal topics
   */
  public record ConfiguredSubtopology(
      String id,
      int taskCount,
      boolean isStateful,
      List<String> inputTopics,
      Map<String, Integer> internalPartitionCounts) {}

  /**
   * An internal topic that the coordinator creates for the application.
   *
   * @param replicationFactor -1 for the broker default
   * @param config the topic configs requested by the application
   */
  public record InternalTopic(
      String name, int partitionCount, int replicationFactor, Map<String, String> config) {}

  /** Returns whether tasks can be assigned. */
  public boolean isReady() {
    return notReadyStatus == null;
  }

  /** Returns the subtopology with the id, or null. */
  @Nullable ConfiguredSubtopology subtopology(String id) {
    for (ConfiguredSubtopology subtopology : subtopologies) {
      if (subtopology.id.equals(id)) {
        return subtopology;
      }
    }
    return null;
  }
}
