package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;

/**
 * A partition in remote storage. The topic id keeps a recreated topic apart from its predecessor,
 * and the name is part of the object keys.
 */
public record RemotePartition(String topic, Uuid topicId, int partition) {

  public RemotePartition(TopicPartition partition, Uuid topicId) {
    this(partition.topic(), topicId, partition.partition());
  }

  /** Returns the partition without its topic id. */
  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  @Override
  public String toString() {
    return topicId + ":" + topic + "-" + partition;
  }
}
