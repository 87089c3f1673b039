package io.castellan.server.kafkaclient.admin;

import java.util.List;
import java.util.Map;

/**
 * A topic to create.
 *
 * @param assignments the brokers of each partition, or none to leave them to the controller
 */
public record TopicDraft(
    String name,
    int partitions,
    short replicas,
    Map<Integer, List<Integer>> assignments,
    Map<String, String> config) {
  /** The count that stands for the broker's default, and that goes with assignments. */
  public static final short DEFAULT = -1;

  public TopicDraft(String name, int partitions, short replicas, Map<String, String> config) {
    this(name, partitions, replicas, Map.of(), config);
  }

  boolean needsDefaults() {
    return assignments.isEmpty() && (partitions == DEFAULT || replicas == DEFAULT);
  }
}
