package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;

/**
 * The {@code __consumer_offsets} record that stores the group epoch for which a KIP-848 consumer
 * group's target assignment was computed. The int16 version that precedes the key and the value is
 * not part of these schemas.
 */
public final class ConsumerGroupTargetAssignmentMetadataRecord {
  private ConsumerGroupTargetAssignmentMetadataRecord() {}

  /** The key of the record that stores the epoch of a consumer group's target assignment. */
  @Versions(first = 6, last = 6)
  public record Key(String groupId) {}

  /**
   * The value of the record that stores the epoch of a consumer group's target assignment.
   *
   * @param assignmentTimestamp the time at which the assignment was computed, in milliseconds
   *     (since Kafka 4.3), or 0 if unknown
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Value(
      int assignmentEpoch, @Tag(0) @Ignorable @Default("0") long assignmentTimestamp) {}
}
