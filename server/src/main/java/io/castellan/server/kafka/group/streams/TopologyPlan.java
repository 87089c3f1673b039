package io.castellan.server.kafka.group.streams;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A topology resolved against the cluster's topics.
 *
 * @param parts the subtopologies, sorted by id; empty if source topics are missing or topics are
 *     incorrectly partitioned
 * @param toCreate the missing internal topics
 * @param problem the reason why tasks cannot run yet; null if they can
 */
public record TopologyPlan(
    List<Part> parts, List<InternalTopic> toCreate, @Nullable Status problem) {

  /**
   * A subtopology resolved against the cluster's topics.
   *
   * @param taskCount the maximum partition count of its input topics
   * @param isStateful whether it has changelog topics, and so can have standby tasks
   * @param inputs its source and repartition source topics
   * @param internalCounts the required partition count of each of its internal topics
   */
  public record Part(
      String id,
      int taskCount,
      boolean isStateful,
      List<String> inputs,
      Map<String, Integer> internalCounts) {}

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
    return problem == null;
  }

  /** Returns the subtopology with the id, or null. */
  @Nullable Part part(String id) {
    for (Part part : parts) {
      if (part.id.equals(id)) {
        return part;
      }
    }
    return null;
  }
}
