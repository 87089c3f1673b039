package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/**
 * The {@code __consumer_offsets} record in which brokers before Kafka 4.1 stored the subscribed
 * topics of a KIP-848 consumer group. The int16 version that precedes the key and the value is not
 * part of these schemas.
 */
public final class ConsumerGroupPartitionMetadataRecord {
  private ConsumerGroupPartitionMetadataRecord() {}

  /** The key of the record that stores a consumer group's subscribed topics. */
  @Versions(first = 4, last = 4)
  public record Key(String groupId) {}

  /** The value of the record that stores a consumer group's subscribed topics. */
  @Versions(last = 0, flexibleSince = 0)
  public record Value(List<TopicMetadata> topics) {

    /** The metadata of a subscribed topic. */
    public record TopicMetadata(
        Uuid topicId,
        String topicName,
        int numPartitions,
        List<PartitionMetadata> partitionMetadata) {}

    /**
     * The metadata of one partition of a subscribed topic.
     *
     * @param racks the racks of the partition's replicas
     */
    public record PartitionMetadata(int partition, List<String> racks) {}
  }
}
