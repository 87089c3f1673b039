package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a streams group's configured topology. It is recomputed only when the topology or the
 * metadata of one of its topics changes. Owned by its group.
 */
final class Planning {
  private final Supplier<ClusterImage> cluster;
  private @Nullable ClusterImage seen;
  private @Nullable Topology topology;
  private @Nullable TopologyPlan plan;
  private long hash;

  Planning(Supplier<ClusterImage> cluster) {
    this.cluster = cluster;
  }

  /** Returns the topology configured for the current cluster metadata. */
  TopologyPlan of(Topology wanted) throws Refusal {
    ClusterImage image = cluster.get();
    TopologyPlan known = plan;
    if (known != null && Objects.equals(wanted, topology) && image == seen) {
      return known;
    }
    long newHash = hash(wanted, image);
    if (known == null || !wanted.equals(topology) || newHash != hash) {
      known = TopologyPlanner.plan(wanted, name -> partitionCount(image, name));
    }
    plan = known;
    topology = wanted;
    seen = image;
    hash = newHash;
    return known;
  }

  /**
   * Returns whether the broker has received topic metadata. At least the offsets topic exists, so
   * an empty image means that it has not.
   */
  boolean knowsTopics() {
    return !cluster.get().topics().isEmpty();
  }

  /** Returns the metadata hash of the topics used by the last configured topology. */
  long hash() {
    return hash;
  }

  /** Returns a topic's partition count; 0 if it does not exist. */
  int partitionCount(String topic) {
    return partitionCount(cluster.get(), topic);
  }

  private static int partitionCount(ClusterImage image, String name) {
    TopicImage topic = image.topic(name);
    return topic == null ? 0 : topic.partitions().size();
  }

  /**
   * Hashes the names, ids and partition counts of the topology's topics. Apache Kafka uses a
   * different hash; a coordinator that finds a foreign hash reassigns once, which moves no tasks.
   */
  private static long hash(Topology topology, ClusterImage image) {
    Set<String> names = new TreeSet<>();
    for (Subtopology part : topology.subtopologies()) {
      names.addAll(part.sourceTopics());
      part.repartitionSourceTopics().forEach(topic -> names.add(topic.name()));
      part.stateChangelogTopics().forEach(topic -> names.add(topic.name()));
    }
    long hash = 0;
    for (String name : names) {
      TopicImage topic = image.topic(name);
      if (topic != null) {
        hash = mix(hash, name.hashCode());
        hash = mix(hash, topic.id().mostSignificantBits());
        hash = mix(hash, topic.id().leastSignificantBits());
        hash = mix(hash, topic.partitions().size());
      }
    }
    return hash;
  }

  /** Mixes a value into the hash, using the SplitMix64 finalizer. */
  private static long mix(long hash, long value) {
    long mixed = (hash + value + 0x9e3779b97f4a7c15L) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
