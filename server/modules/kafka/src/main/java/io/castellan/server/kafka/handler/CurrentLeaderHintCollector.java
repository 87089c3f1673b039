package io.castellan.server.kafka.handler;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects, for one response, the current leaders of partitions that this broker does not lead, and
 * their endpoints, so that clients need no Metadata request to find them (KIP-951).
 */
public final class CurrentLeaderHintCollector {

  /** Converts a broker's endpoint to the type that a particular API's response uses for it. */
  public interface EndpointFactory<T> {
    T of(int id, String host, int port, @Nullable String rack);
  }

  private final LocalPartitionLookup partitions;
  private final String listenerName;
  private final boolean enabled;
  private final Map<Integer, ClusterMetadataLookup.Leader> leaders = new TreeMap<>();

  /**
   * Creates a collector of the current partition leaders to report in a response.
   *
   * @param listenerName the listener that the client is connected to
   * @param enabled whether the response version can report the current leader
   */
  public CurrentLeaderHintCollector(
      LocalPartitionLookup partitions, String listenerName, boolean enabled) {
    this.partitions = partitions;
    this.listenerName = listenerName;
    this.enabled = enabled;
  }

  /**
   * Returns a partition's current leader, or null if it is unknown or this response version cannot
   * report it (KIP-951).
   */
  public ClusterMetadataLookup.@Nullable Leader leader(String topic, int partition) {
    ClusterMetadataLookup.Leader leader =
        enabled ? partitions.leader(topic, partition, listenerName) : null;
    if (leader != null) {
      leaders.put(leader.id(), leader);
    }
    return leader;
  }

  /** Returns the endpoint of each leader that was looked up, once per broker. */
  public <T> List<T> endpoints(EndpointFactory<T> factory) {
    if (leaders.isEmpty()) {
      return List.of();
    }
    List<T> endpoints = new ArrayList<>(leaders.size());
    for (ClusterMetadataLookup.Leader leader : leaders.values()) {
      if (leader.host() != null) {
        endpoints.add(factory.of(leader.id(), leader.host(), leader.port(), leader.rack()));
      }
    }
    return endpoints;
  }
}
