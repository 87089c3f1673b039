package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/**
 * The {@code __consumer_offsets} record that stores the target assignment of a KIP-848 consumer
 * group member. The int16 version that precedes the key and the value is not part of these schemas.
 */
public final class ConsumerGroupTargetAssignmentMemberRecord {
  private ConsumerGroupTargetAssignmentMemberRecord() {}

  /** The key of the record that stores a consumer group member's target assignment. */
  @Versions(first = 7, last = 7)
  public record Key(String groupId, String memberId) {}

  /** The value of the record that stores a consumer group member's target assignment. */
  @Versions(last = 0, flexibleSince = 0)
  public record Value(List<TopicPartition> topicPartitions) {

    /** The assigned partitions of one topic. */
    public record TopicPartition(Uuid topicId, List<Integer> partitions) {}
  }
}
