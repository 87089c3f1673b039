package io.castellan.server.ops.health;

import io.castellan.server.heap.StateKind;
import org.jspecify.annotations.Nullable;

/**
 * How much of its share of the heap a node has filled with state that clients created.
 *
 * @param node such as {@code broker 1} or {@code ZooKeeper server 2}
 * @param largest the kind that holds the most, or null if the node does not report it
 */
public record StateUsage(String node, long bytes, long limitBytes, @Nullable StateKind largest) {

  double share() {
    return (double) bytes / Math.max(1, limitBytes);
  }
}
