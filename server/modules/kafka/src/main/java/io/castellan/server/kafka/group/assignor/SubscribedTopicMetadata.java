package io.castellan.server.kafka.group.assignor;

import io.castellan.kafka.protocol.Uuid;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The partition counts and replica racks of the topics to assign. Immutable. */
public final class SubscribedTopicMetadata {
  private final Map<Uuid, List<Set<String>>> racks;

  /**
   * Creates the metadata.
   *
   * @param racks for each partition of each topic, the racks that host a replica; empty if unknown
   */
  public SubscribedTopicMetadata(Map<Uuid, List<Set<String>>> racks) {
    this.racks = new TreeMap<>(racks);
  }

  /** Returns the topic ids in a deterministic order. */
  Collection<Uuid> ids() {
    return racks.keySet();
  }

  /** Returns a topic's partition count; 0 for an unknown topic. */
  int partitionCount(Uuid topic) {
    return racks.getOrDefault(topic, List.of()).size();
  }

  /** Returns the racks that host a replica of the partition. */
  Set<String> racks(Uuid topic, int partition) {
    return racks.getOrDefault(topic, List.of()).get(partition);
  }

  /**
   * Returns, for each partition number, the racks that host that partition in the most of the given
   * topics. These are called the partition's preferred racks. Their order is deterministic.
   *
   * @param copartitioned topics with equal partition counts
   */
  List<Set<String>> preferredRacks(List<Uuid> copartitioned) {
    List<Set<String>> preferred = new ArrayList<>();
    int partitionCount = partitionCount(copartitioned.get(0));
    for (int number = 0; number < partitionCount; number++) {
      Map<String, Integer> counts = new TreeMap<>();
      for (Uuid topic : copartitioned) {
        racks(topic, number).forEach(rack -> counts.merge(rack, 1, Integer::sum));
      }
      int maxCount = counts.isEmpty() ? 0 : Collections.max(counts.values());
      counts.values().removeIf(count -> count < maxCount);
      preferred.add(counts.keySet());
    }
    return preferred;
  }
}
