package io.castellan.server.kafka.metadata;

/** The inclusive range of levels that a broker supports for a feature. */
public record FeatureRange(int min, int max) {
  public boolean contains(int level) {
    return min <= level && level <= max;
  }
}
