package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafkaclient.KeyPartitioner;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * A partition in remote storage. The topic id keeps a recreated topic apart from its predecessor,
 * and the name is part of the object keys. The components are also the schema of a partition in the
 * metadata topic.
 */
public record RemotePartition(String topic, Uuid topicId, int partition) {

  public RemotePartition(TopicPartition partition, Uuid topicId) {
    this(partition.topic(), topicId, partition.partition());
  }

  /** Returns the partition without its topic id. */
  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  /**
   * Returns the partition of the metadata topic that has this one's records, as in Apache Kafka.
   */
  int metadataPartition(int count) {
    int hash =
        Objects.hash(topicId.leastSignificantBits(), topicId.mostSignificantBits(), partition);
    return KeyPartitioner.partitionOf(
        ByteBuffer.allocate(Integer.BYTES).putInt(hash).array(), count);
  }

  @Override
  public String toString() {
    return topicId + ":" + topic + "-" + partition;
  }
}
