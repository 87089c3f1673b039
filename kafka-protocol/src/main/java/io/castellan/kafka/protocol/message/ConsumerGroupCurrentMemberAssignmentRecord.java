package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code __consumer_offsets} record that stores the current assignment of a KIP-848 consumer
 * group member. The int16 version that precedes the key and the value is not part of these schemas.
 */
public final class ConsumerGroupCurrentMemberAssignmentRecord {
  private ConsumerGroupCurrentMemberAssignmentRecord() {}

  /** The key of the record that stores a consumer group member's current assignment. */
  @Versions(first = 8, last = 8)
  public record Key(String groupId, String memberId) {}

  /**
   * The value of the record that stores a consumer group member's current assignment.
   *
   * @param memberEpoch the epoch expected in the member's next heartbeat
   * @param previousMemberEpoch the previous epoch, also accepted in case the last heartbeat
   *     response was lost
   * @param state 0 if the member is stable, 1 if it has partitions to revoke, 2 if it is waiting
   *     for other members to release partitions
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Value(
      int memberEpoch,
      int previousMemberEpoch,
      byte state,
      List<TopicPartitions> assignedPartitions,
      List<TopicPartitions> partitionsPendingRevocation) {

    /**
     * The assigned partitions of one topic.
     *
     * @param assignmentEpochs the epoch at which each partition was assigned to the member; empty
     *     or null before Kafka 4.2
     */
    public record TopicPartitions(
        Uuid topicId, List<Integer> partitions, @Tag(0) @Nullable List<Integer> assignmentEpochs) {}
  }
}
