package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.NullableSince;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions and assignments that consumers in a classic group embed in JoinGroup and
 * SyncGroup; the coordinator only relays them. The int16 version that precedes each message is not
 * part of these schemas. A version newer than those declared here starts with the same fields,
 * followed by unknown bytes (KIP-429).
 */
public final class ConsumerProtocol {
  private ConsumerProtocol() {}

  /**
   * A consumer's subscription.
   *
   * @param userData assignor-specific data, or null
   * @param ownedPartitions the partitions that the member still owns, for cooperative rebalancing
   *     (KIP-429)
   * @param generationId the generation in which the owned partitions were assigned, or -1 if
   *     unknown (KIP-792)
   * @param rackId the member's rack, or null if unknown (KIP-881)
   */
  @Versions(last = 3)
  public record Subscription(
      List<String> topics,
      @Default("null") @Nullable Bytes userData,
      @Since(1) @Ignorable List<TopicPartitions> ownedPartitions,
      @Since(2) @Ignorable @Default("-1") int generationId,
      @Since(3) @NullableSince(3) @Ignorable @Default("null") @Nullable String rackId) {}

  /**
   * The partitions that the group leader assigned to a member.
   *
   * @param userData assignor-specific data, or null
   */
  @Versions(last = 3)
  public record Assignment(
      List<TopicPartitions> assignedPartitions, @Default("null") @Nullable Bytes userData) {}

  /** A topic name and a list of its partitions. */
  public record TopicPartitions(String topic, List<Integer> partitions) {}
}
