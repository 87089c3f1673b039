package io.castellan.server.kafka.group.common;

import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.Set;

/**
 * Hashes the topic metadata that an assignment depends on: topic ids, partition counts and, if any
 * broker has a rack, replica placement.
 *
 * <p>Rack names are not hashed. An offline broker's rack is unknown, so hashing them would trigger
 * a new assignment whenever a broker goes offline.
 */
public final class TopicMetadataHash {
  private static final long FACTOR = 0x9E3779B97F4A7C15L;

  private TopicMetadataHash() {}

  /**
   * Returns a hash of the metadata of the given topics: their ids, their partition counts and, if
   * brokers have racks, their replicas.
   *
   * @param names the topic names, in a deterministic order
   */
  public static long ofConsumer(Set<String> names, ClusterImage image) {
    return of(0, names, image, anyBrokerHasRack(image));
  }

  /** Returns the hash for a share group, whose assignor ignores racks. */
  public static long ofShare(Set<String> names, ClusterImage image) {
    return of(1, names, image, false);
  }

  public static boolean anyBrokerHasRack(ClusterImage image) {
    return image.brokers().values().stream().anyMatch(broker -> broker.rack() != null);
  }

  private static long of(long seed, Set<String> names, ClusterImage image, boolean racksKnown) {
    long hash = seed;
    for (String name : names) {
      TopicImage topic = image.topic(name);
      if (topic != null) {
        hash = mix(hash, topic.id().mostSignificantBits());
        hash = mix(hash, topic.id().leastSignificantBits());
        hash = mix(hash, topic.partitions().size());
        if (racksKnown) {
          for (PartitionImage partition : topic.partitions()) {
            hash = mix(hash, partition.replicas().hashCode());
          }
        }
      }
    }
    return hash;
  }

  private static long mix(long hash, long value) {
    long mixed = (hash ^ value) * FACTOR;
    return mixed ^ (mixed >>> 32);
  }
}
