package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * A topic as a request identifies it: by name or, in newer versions, by ID.
 *
 * @param name the topic name, or null if the ID is unknown
 * @param id the ID from the request, or zero if the version uses names
 */
public record TopicNameOrId(@Nullable String name, Uuid id) implements Comparable<TopicNameOrId> {
  /**
   * Orders topics by ID and then by name. Being comparable keeps a hash table fast when a client
   * chooses names whose hash codes collide.
   */
  @Override
  public int compareTo(TopicNameOrId other) {
    int order = id.compareTo(other.id);
    return order != 0 ? order : nameOrEmpty().compareTo(other.nameOrEmpty());
  }

  public static TopicNameOrId of(ClusterImage image, boolean byId, String name, Uuid id) {
    if (!byId) {
      return new TopicNameOrId(name, Uuid.ZERO);
    }
    TopicImage topic = image.topic(id);
    return new TopicNameOrId(topic == null ? null : topic.name(), id);
  }

  /**
   * Returns NONE if the partition exists, otherwise the error for an unknown ID or an unknown topic
   * or partition.
   */
  public ErrorCode check(ClusterImage image, int partition) {
    if (name == null) {
      return ErrorCode.UNKNOWN_TOPIC_ID;
    }
    return image.partition(name, partition) == null
        ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        : ErrorCode.NONE;
  }

  /** Returns the topic name, or the empty string if the request gave an unknown topic ID. */
  public String nameOrEmpty() {
    return name == null ? "" : name;
  }
}
