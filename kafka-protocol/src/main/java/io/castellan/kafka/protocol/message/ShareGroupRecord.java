package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code __consumer_offsets} records that store a share group (KIP-932). The int16 record type
 * that precedes the key and the int16 version that precedes the value are not part of these
 * schemas.
 */
public final class ShareGroupRecord {
  private ShareGroupRecord() {}

  /**
   * The key shared by three share group records: the group epoch (record type 11), the target
   * assignment epoch (record type 12) and the list of partitions that have share-partition state
   * (record type 15).
   */
  @Versions(first = 11, last = 15)
  public record GroupKey(String groupId) {}

  /**
   * The key of the records that store a share group member's metadata (record type 10), target
   * assignment (13) and current assignment (14).
   */
  @Versions(first = 10, last = 14)
  public record MemberKey(String groupId, String memberId) {}

  /**
   * A share group member's metadata and subscription: record type 10, Apache Kafka's
   * ShareGroupMemberMetadataValue.
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Member(
      @Nullable String rackId,
      String clientId,
      String clientHost,
      List<String> subscribedTopicNames) {}

  /**
   * A share group's epoch: record type 11, Apache Kafka's ShareGroupMetadataValue.
   *
   * @param metadataHash a hash of the subscribed topics' metadata
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Epoch(int epoch, long metadataHash) {}

  /**
   * The group epoch for which the target assignment was computed: record type 12, Apache Kafka's
   * ShareGroupTargetAssignmentMetadataValue.
   *
   * @param assignmentTimestamp the time at which the assignment was computed, in milliseconds
   */
  @Versions(last = 0, flexibleSince = 0)
  public record TargetEpoch(int assignmentEpoch, @Tag(0) @Ignorable long assignmentTimestamp) {}

  /**
   * A member's target assignment: record type 13, Apache Kafka's
   * ShareGroupTargetAssignmentMemberValue.
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Target(List<TopicPartitions> topicPartitions) {}

  /**
   * A member's current assignment: record type 14, Apache Kafka's
   * ShareGroupCurrentMemberAssignmentValue.
   *
   * @param memberEpoch the epoch expected in the member's next heartbeat
   * @param previousMemberEpoch the previous epoch, also accepted in case the last heartbeat
   *     response was lost
   * @param state always 0 (stable), because share group members never have to revoke partitions
   *     first
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Current(
      int memberEpoch,
      int previousMemberEpoch,
      byte state,
      List<TopicPartitions> assignedPartitions) {}

  /** A topic id and a list of the topic's partitions. */
  public record TopicPartitions(Uuid topicId, List<Integer> partitions) {}

  /**
   * Tracks which partitions have share-partition state for the group: record type 15, Apache
   * Kafka's ShareGroupStatePartitionMetadataValue.
   *
   * @param initializingTopics the partitions whose state is being initialized
   * @param initializedTopics the partitions whose state has been initialized
   * @param deletingTopics the topics whose state is being deleted
   */
  @Versions(last = 0, flexibleSince = 0)
  public record States(
      List<NamedPartitions> initializingTopics,
      List<NamedPartitions> initializedTopics,
      List<NamedTopic> deletingTopics) {}

  /** A topic's id and name, and a list of its partitions. */
  public record NamedPartitions(Uuid topicId, String topicName, List<Integer> partitions) {}

  /** A topic's id and name. */
  public record NamedTopic(Uuid topicId, String topicName) {}
}
