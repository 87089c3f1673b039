package io.castellan.server.copy.core;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A topic, without its records.
 *
 * @param origin the cluster's id, the topic's name and, from Kafka 2.8, its id, with slashes
 *     between them
 * @param config its overrides, and the values of the keys that {@link CopiedConfig} pins
 */
public record TopicSpec(String origin, int partitions, int replicas, Map<String, String> config) {
  /** Starts a restore's marks, so that it and a mirror do not take each other's topics. */
  public static final String RESTORE_MARK = "backup/";

  public static String originOf(@Nullable String clusterId, String name, Uuid id) {
    return clusterId + "/" + name + (id.isZero() ? "" : "/" + id);
  }

  /** Returns the name of the topic with an origin. */
  public static String nameOf(String origin) {
    return origin.split("/", -1)[1];
  }

  /** A topic that gets an id in an upgrade stays the same. */
  public boolean hasOrigin(String other) {
    return (origin + "/").startsWith(other + "/") || other.startsWith(origin + "/");
  }

  public boolean compacts() {
    return config.getOrDefault("cleanup.policy", "").contains("compact");
  }

  /** Returns the origin of the topic that is being copied into this one, or null. */
  public @Nullable String copyOf() {
    return config.get(TopicConfig.COPY_KEY);
  }

  /** Returns whether a restore has begun to fill it, and has not finished. */
  public boolean awaitsRestore() {
    return config.getOrDefault(TopicConfig.COPY_KEY, "").startsWith(RESTORE_MARK);
  }

  public static List<PartitionId> partitionsOf(Map<String, TopicSpec> topics) {
    List<PartitionId> ids = new ArrayList<>();
    topics.forEach((name, topic) ->
        IntStream.range(0, topic.partitions)
            .forEach(index -> ids.add(new PartitionId(name, index))));
    return ids;
  }
}
