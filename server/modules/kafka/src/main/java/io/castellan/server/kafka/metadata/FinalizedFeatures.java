package io.castellan.server.kafka.metadata;

import java.util.Map;

/**
 * The finalized feature levels of the cluster (KIP-584).
 *
 * @param epoch increases with every change; -1 while unknown
 * @param levels the finalized level of each feature
 */
public record FinalizedFeatures(long epoch, Map<String, Integer> levels) {
  /** The placeholder for the finalized features until they have been read from the store. */
  public static final FinalizedFeatures UNKNOWN = new FinalizedFeatures(-1, Map.of());

  public FinalizedFeatures {
    levels = Map.copyOf(levels);
  }
}
