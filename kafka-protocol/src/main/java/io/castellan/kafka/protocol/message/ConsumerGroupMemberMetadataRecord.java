package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code __consumer_offsets} record that stores the metadata and subscription of a KIP-848
 * consumer group member. The int16 version that precedes the key and the value is not part of these
 * schemas.
 */
public final class ConsumerGroupMemberMetadataRecord {
  private ConsumerGroupMemberMetadataRecord() {}

  /** The key of the record that stores a consumer group member's metadata. */
  @Versions(first = 5, last = 5)
  public record Key(String groupId, String memberId) {}

  /**
   * The value of the record that stores a consumer group member's metadata.
   *
   * @param subscribedTopicRegex the subscription regex; null or empty if there is none
   * @param rebalanceTimeoutMs the rebalance timeout, or -1 if unknown
   * @param serverAssignor the member's preferred assignor, or null for any
   * @param classicMemberMetadata null for a member that uses the consumer protocol. This tagged
   *     field is written even when it is null, because Apache Kafka would read a missing tag as a
   *     classic member with no protocols
   */
  @Versions(last = 0, flexibleSince = 0)
  public record Value(
      @Nullable String instanceId,
      @Nullable String rackId,
      String clientId,
      String clientHost,
      List<String> subscribedTopicNames,
      @Nullable String subscribedTopicRegex,
      @Default("-1") int rebalanceTimeoutMs,
      @Nullable String serverAssignor,
      @Tag(0) @Nullable ClassicMemberMetadata classicMemberMetadata) {

    /** The metadata of a member that joined with the classic protocol (JoinGroup). */
    public record ClassicMemberMetadata(
        int sessionTimeoutMs, List<ClassicProtocol> supportedProtocols) {}

    /**
     * An assignment strategy that a classic member supports.
     *
     * @param metadata the serialized consumer protocol subscription
     */
    public record ClassicProtocol(String name, Bytes metadata) {}
  }
}
