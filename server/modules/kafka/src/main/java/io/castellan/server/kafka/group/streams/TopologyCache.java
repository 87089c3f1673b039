package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import java.lang.ref.WeakReference;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the result of resolving a streams group's topology against the cluster's topics. It is
 * recomputed only when the topology or the metadata of one of its topics changes. Owned by its
 * group.
 */
final class TopologyCache {
  private final Supplier<ClusterImage> cluster;

  /** Weak, because an empty group gets no heartbeats and would keep an old image in memory. */
  private WeakReference<ClusterImage> lastImage = new WeakReference<>(null);

  private @Nullable Topology topology;
  private @Nullable ConfiguredTopology configuredTopology;
  private long hash;

  TopologyCache(Supplier<ClusterImage> cluster) {
    this.cluster = cluster;
  }

  /** Returns the topology resolved against the current cluster metadata. */
  ConfiguredTopology get(Topology requested) throws GroupException {
    ClusterImage image = cluster.get();
    ConfiguredTopology cached = configuredTopology;
    if (cached != null && Objects.equals(requested, topology) && lastImage.refersTo(image)) {
      return cached;
    }
    long newHash = hash(requested, image);
    if (cached == null || !requested.equals(topology) || newHash != hash) {
      cached =
          StreamsInternalTopicPlanner.configure(requested, name -> partitionCount(image, name));
    }
    configuredTopology = cached;
    topology = requested;
    lastImage = new WeakReference<>(image);
    hash = newHash;
    return cached;
  }

  /**
   * Returns the hash of the metadata of the topics that the streams topology uses, as of the last
   * time the topology was resolved.
   */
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
   * Hashes the names, ids and partition counts of the topology's topics. Apache Kafka computes a
   * different hash. A group that moves between an Apache Kafka and a Castellan coordinator
   * therefore gets one extra assignor run, which moves no tasks.
   */
  private static long hash(Topology topology, ClusterImage image) {
    Set<String> names = new TreeSet<>();
    for (Subtopology subtopology : topology.subtopologies()) {
      names.addAll(subtopology.sourceTopics());
      subtopology.repartitionSourceTopics().forEach(topic -> names.add(topic.name()));
      subtopology.stateChangelogTopics().forEach(topic -> names.add(topic.name()));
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
