package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A digest of one broker's metadata, which is small enough to hold those of all brokers.
 *
 * @param controller as the broker names it, or {@link #IN_QUORUM}
 * @param items the topics by name, and the other items under labels that no topic can have
 */
record MetadataView(@Nullable String clusterId, int controller, Map<String, Item> items) {
  /** A KRaft broker names a random broker as the controller. */
  static final int IN_QUORUM = Integer.MIN_VALUE;

  private static final String BROKERS = "the live brokers";
  private static final String CONTROLLER = "the controller";

  /**
   * A topic, or another part of the metadata.
   *
   * @param hash of what clients act on: leaders, replicas and ISRs
   * @param epochs the sum of the leader epochs, which only grows
   */
  record Item(Uuid id, long hash, long epochs) {}

  static MetadataView of(Metadata.Response metadata, boolean namesController) {
    Map<String, Item> items = new HashMap<>();
    List<Integer> brokers =
        metadata.brokers().stream().map(Metadata.Response.Broker::nodeId).toList();
    items.put(BROKERS, new Item(Uuid.ZERO, hash(brokers), 0));
    int controller = namesController ? metadata.controllerId() : IN_QUORUM;
    items.put(CONTROLLER, new Item(Uuid.ZERO, controller, 0));
    for (Metadata.Response.Topic topic : metadata.topics()) {
      long hash = 0;
      long epochs = 0;
      for (Metadata.Response.Partition partition : topic.partitions()) {
        long state = mix(mix(partition.partitionIndex()) + partition.leaderId());
        hash += mix(mix(state + hash(partition.replicaNodes())) + hash(partition.isrNodes()));
        epochs += Math.max(0, partition.leaderEpoch());
      }
      if (!topic.partitions().isEmpty()) {
        items.put(topic.name(), new Item(topic.topicId(), hash, epochs));
      }
    }
    return new MetadataView(metadata.clusterId(), controller, items);
  }

  static boolean isTopic(String item) {
    return !item.equals(BROKERS) && !item.equals(CONTROLLER);
  }

  /** Returns an item's hash, or null if the broker does not have the item. */
  @Nullable Long hashOf(String item) {
    Item found = items.get(item);
    return found == null ? null : found.hash;
  }

  /** Returns whether the other broker knows of a leader election that this one has missed. */
  boolean isBehind(MetadataView other) {
    return items.entrySet().stream()
        .anyMatch(own -> {
          Item theirs = other.items.get(own.getKey());
          return theirs != null
              && theirs.id.equals(own.getValue().id)
              && theirs.epochs > own.getValue().epochs;
        });
  }

  /** Brokers list nodes and partitions in different orders, so their hashes are added. */
  private static long hash(List<Integer> ids) {
    return ids.stream().mapToLong(MetadataView::mix).sum();
  }

  /** The output function of SplitMix64. */
  private static long mix(long value) {
    long bits = value + 0x9e3779b97f4a7c15L;
    bits = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
    bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
    return bits ^ (bits >>> 31);
  }
}
