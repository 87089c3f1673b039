package io.castellan.server.kafka.raft.core;

import io.castellan.server.config.HostPort;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A member of the quorum.
 *
 * @param endpoints its address for each controller listener, by the listener's name
 * @param minKraftVersion the lowest {@code kraft.version} that it supports
 * @param maxKraftVersion the highest {@code kraft.version} that it supports
 */
public record Voter(
    ReplicaKey key, Map<String, HostPort> endpoints, int minKraftVersion, int maxKraftVersion) {

  /** Copies the endpoints and keeps their order, in which the default listener is first. */
  public Voter {
    endpoints = Collections.unmodifiableMap(new LinkedHashMap<>(endpoints));
  }

  public int id() {
    return key.id();
  }

  boolean supports(int kraftVersion) {
    return minKraftVersion <= kraftVersion && kraftVersion <= maxKraftVersion;
  }
}
