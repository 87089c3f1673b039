package io.castellan.server.ops.health;

import org.jspecify.annotations.Nullable;

/**
 * A group's lag in records, summed over its topics.
 *
 * @param growth by how much the lag has grown in the last {@code windowMs}; 0 unless it has grown
 *     steadily
 * @param threshold the configured limit for this group, or null
 * @param idleMs how long the group has had neither members nor commits; 0 while it is in use
 */
public record SampledGroupLag(
    String group, long lag, long growth, long windowMs, @Nullable Long threshold, long idleMs) {

  boolean isAboveThreshold() {
    return threshold != null && lag > threshold;
  }
}
