package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Until;
import io.castellan.kafka.protocol.schema.Versions;

/**
 * The {@code __consumer_offsets} record that stores a group's committed offset for one partition.
 * The int16 version that precedes the key and the value is not part of these schemas.
 */
public final class OffsetCommitRecord {
  private OffsetCommitRecord() {}

  /**
   * The key of the record that stores a committed offset. It has the same layout in versions 0 and
   * 1.
   */
  @Versions(last = 1)
  public record Key(String group, String topic, int partition) {}

  /**
   * The value of the record that stores a committed offset.
   *
   * @param offset the next offset to consume
   * @param leaderEpoch the leader epoch of the last consumed record, or -1 if unknown
   * @param metadata the client's metadata string
   * @param commitTimestamp the commit time in milliseconds
   * @param expireTimestamp the expiry time in milliseconds, or -1 for the default retention
   * @param topicId the topic id, if known (Kafka 4.x)
   */
  @Versions(last = 4, flexibleSince = 4)
  public record Value(
      long offset,
      @Since(3) @Ignorable @Default("-1") int leaderEpoch,
      String metadata,
      long commitTimestamp,
      @Since(1) @Until(2) @Ignorable @Default("-1") long expireTimestamp,
      @Since(4) @Tag(0) @Ignorable Uuid topicId) {}
}
