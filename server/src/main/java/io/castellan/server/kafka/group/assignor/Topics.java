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
public final class Topics {
  private final Map<Uuid, List<Set<String>>> racks;

  /**
   * Creates the metadata.
   *
   * @param racks for each partition of each topic, the racks that host a replica; empty if unknown
   */
  public Topics(Map<Uuid, List<Set<String>>> racks) {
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
   * Returns, for each partition number, the racks that host it for the most topics, in a
   * deterministic order.
   *
   * @param alike topics with equal partition counts
   */
  List<Set<String>> nearestRacks(List<Uuid> alike) {
    List<Set<String>> nearest = new ArrayList<>();
    int partitionCount = partitionCount(alike.get(0));
    for (int number = 0; number < partitionCount; number++) {
      Map<String, Integer> counts = new TreeMap<>();
      for (Uuid topic : alike) {
        racks(topic, number).forEach(rack -> counts.merge(rack, 1, Integer::sum));
      }
      int most = counts.isEmpty() ? 0 : Collections.max(counts.values());
      counts.values().removeIf(count -> count < most);
      nearest.add(counts.keySet());
    }
    return nearest;
  }
}
