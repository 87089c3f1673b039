package io.castellan.server.kafka.share.partition;

import io.castellan.kafka.protocol.Uuid;

/** Identifies a share partition: a topic partition as consumed by one share group. */
public record SharePartitionKey(String groupId, Uuid topicId, int partition)
    implements Comparable<SharePartitionKey> {

  /** Returns the key that selects the share coordinator, in the same format as Apache Kafka. */
  public String asCoordinatorKey() {
    return groupId + ":" + topicId + ":" + partition;
  }

  /**
   * Orders keys by topic id, partition and group id. Being comparable keeps a hash table fast when
   * a client chooses topic ids whose hash codes collide.
   */
  @Override
  public int compareTo(SharePartitionKey other) {
    int order = topicId.compareTo(other.topicId);
    order = order != 0 ? order : Integer.compare(partition, other.partition);
    return order != 0 ? order : groupId.compareTo(other.groupId);
  }

  @Override
  public String toString() {
    return asCoordinatorKey();
  }
}
