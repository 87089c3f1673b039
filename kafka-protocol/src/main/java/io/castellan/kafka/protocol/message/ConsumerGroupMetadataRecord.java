package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;

/**
 * The {@code __consumer_offsets} record that stores the epoch of a KIP-848 consumer group. The
 * int16 version that precedes the key and the value is not part of these schemas.
 */
public final class ConsumerGroupMetadataRecord {
  private ConsumerGroupMetadataRecord() {}

  /** The key of the record that stores a consumer group's epoch. */
  @Versions(first = 3, last = 3)
  public record Key(String groupId) {}

  /**
   * The value of the record that stores a consumer group's epoch.
   *
   * @param epoch the group epoch, bumped whenever members, subscriptions or topics change
   * @param metadataHash a hash of the subscribed topics' metadata (since Kafka 4.1), or 0 if
   *     unknown
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Value(int epoch, @Tag(0) @Default("0") long metadataHash) {}
}
