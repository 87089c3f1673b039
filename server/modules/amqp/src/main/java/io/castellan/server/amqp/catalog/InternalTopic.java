package io.castellan.server.amqp.catalog;

import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.logs.LogCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The topics in which the AMQP server keeps its state. */
public enum InternalTopic {
  /** Older releases rely on this compaction. The broker adds the settings that snapshots need. */
  DEFINITIONS(
      "__amqp_definitions",
      1,
      Map.of(
          "cleanup.policy",
          "compact",
          "delete.retention.ms",
          "7776000000",
          "flush.messages",
          "1",
          "segment.bytes",
          "4194304")),
  /** Durable classic queues. As in RabbitMQ, their confirms do not wait for an fsync. */
  CLASSIC("__amqp_classic", 6, Map.of()),
  QUORUM("__amqp_quorum", 6, Map.of("flush.messages", "1"));

  /** The newest segment is never deleted, so its size is what draining cannot free. */
  private static final Map<String, String> COMMON =
      Map.of("segment.bytes", "16777216", "min.insync.replicas", "1");

  static final int REPLICAS = 3;

  private final String topic;
  private final int partitions;

  @SuppressWarnings("ImmutableEnumChecker") // Map.of is immutable.
  private final Map<String, String> overrides;

  InternalTopic(String topic, int partitions, Map<String, String> overrides) {
    this.topic = topic;
    this.partitions = partitions;
    this.overrides = overrides;
  }

  public String topic() {
    return topic;
  }

  public int partitions() {
    return partitions;
  }

  Map<String, String> config() {
    Map<String, String> config = new HashMap<>(COMMON);
    config.putAll(overrides);
    return config;
  }

  /**
   * Returns its present state. Every node has the definitions, so that any majority can change
   * them.
   */
  public TopicView view(LogCluster cluster) {
    TopicView.Kind kind = TopicView.Kind.valueOf(name());
    return new TopicView(
        topic,
        kind,
        this == DEFINITIONS ? Integer.MAX_VALUE : REPLICAS,
        cluster.minInSync(topic),
        cluster.partitions(topic),
        false);
  }

  /** Returns the broker that leads a partition of any topic, or -1. */
  public static int leader(LogCluster cluster, String topic, int partition) {
    List<LogCluster.Placement> placements = cluster.partitions(topic);
    return partition < placements.size() ? placements.get(partition).leader() : -1;
  }
}
