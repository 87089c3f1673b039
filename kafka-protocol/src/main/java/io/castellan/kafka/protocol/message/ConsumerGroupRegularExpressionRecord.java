package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;

/**
 * The {@code __consumer_offsets} record that stores the topics that a KIP-848 consumer group's
 * subscription regex last resolved to. The int16 version that precedes the key and the value is not
 * part of these schemas.
 */
public final class ConsumerGroupRegularExpressionRecord {
  private ConsumerGroupRegularExpressionRecord() {}

  /** The key of the record that stores a resolved subscription regex. */
  @Versions(first = 16, last = 16)
  public record Key(String groupId, String regularExpression) {}

  /**
   * The value of the record that stores the topics that a subscription regex resolved to.
   *
   * @param version the version of the cluster metadata that the regex was resolved against
   * @param timestamp the time of the resolution, in milliseconds
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Value(List<String> topics, long version, long timestamp) {}
}
