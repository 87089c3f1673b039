package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.Uuid;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Cluster metadata lookups for the produce and fetch paths, needed mainly for partitions that this
 * broker does not host. Thread-safe.
 */
public interface ClusterMetadataLookup {

  /**
   * The leader of a partition.
   *
   * @param id the broker ID
   * @param leaderEpoch the leader epoch
   * @param host its host on the requested listener, or null if it has no such listener
   * @param port its port on that listener
   * @param rack its rack, or null if it has none
   */
  record Leader(int id, int leaderEpoch, @Nullable String host, int port, @Nullable String rack) {}

  /** Returns the name of the topic with this ID, or null if there is none. */
  @Nullable String topicName(Uuid topicId);

  /** Returns whether the partition exists anywhere in the cluster. */
  boolean exists(String topic, int partition);

  /**
   * Returns whether this broker is out of contact with the controller or ZooKeeper, so that its
   * partitions may have other leaders by now.
   */
  default boolean isCutOff() {
    return false;
  }

  /**
   * Selects a preferred read replica in the consumer's rack (KIP-392).
   *
   * @param brokers the candidate replicas, which have the requested records
   * @param rack the consumer's rack
   * @param choice a per-consumer number that spreads consumers over the candidates
   * @return the selected broker. It is -1 if this broker is in the consumer's rack, if no candidate
   *     is in that rack, or if fetching from followers is disabled
   */
  default int preferredReadReplica(List<Integer> brokers, String rack, int choice) {
    return -1;
  }

  /**
   * Returns the partition's leader with its endpoint on a listener, or null if there is no known
   * leader.
   */
  @Nullable Leader leader(String topic, int partition, String listenerName);
}
