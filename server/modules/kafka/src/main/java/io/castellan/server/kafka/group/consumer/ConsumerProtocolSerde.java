package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.netty.buffer.ByteBuf;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the embedded consumer protocol (subscriptions and assignments) of classic
 * members, translating between topic names and topic ids.
 */
final class ConsumerProtocolSerde {
  private static final int LAST_VERSION = 3;

  private ConsumerProtocolSerde() {}

  /** Parses a subscription; returns null if it is malformed. */
  static ConsumerProtocol.@Nullable Subscription subscription(Bytes metadata) {
    return read(ConsumerProtocol.Subscription.class, metadata);
  }

  /** Parses an assignment; returns null if it is malformed. */
  static ConsumerProtocol.@Nullable Assignment assignment(Bytes assignment) {
    return assignment.size() == 0
        ? new ConsumerProtocol.Assignment(List.of(), null)
        : read(ConsumerProtocol.Assignment.class, assignment);
  }

  /**
   * Parses a subscription or an assignment. A newer, unknown version is parsed as the latest known
   * version, because new versions only append fields.
   */
  private static <T extends Record> @Nullable T read(Class<T> type, Bytes bytes) {
    ByteBuf in = bytes.asByteBuf();
    if (in.readableBytes() < Short.BYTES) {
      return null;
    }
    short version = in.readShort();
    if (version < 0) {
      return null;
    }
    try {
      return GroupRecordSerde.read(type, (short) Math.min(version, LAST_VERSION), in);
    } catch (DecodeException e) {
      return null;
    }
  }

  /** Serializes an assignment in the version of the member's subscription. */
  static Bytes assignment(Set<TopicIdPartition> assigned, Bytes subscription, ClusterImage image) {
    ByteBuf in = subscription.asByteBuf();
    short version = in.readableBytes() < Short.BYTES ? 0 : in.readShort();
    List<ConsumerProtocol.TopicPartitions> topics =
        TopicIdPartition.byExistingTopic(
            assigned,
            image,
            (topic, numbers) -> new ConsumerProtocol.TopicPartitions(topic.name(), numbers));
    topics.sort(Comparator.comparing(ConsumerProtocol.TopicPartitions::topic));
    return Bytes.wrap(
        GroupRecordSerde.serialize(
            Math.max(0, Math.min(version, LAST_VERSION)),
            new ConsumerProtocol.Assignment(topics, null)));
  }

  /** Converts topic names to topic ids, skipping topics that no longer exist. */
  static Set<TopicIdPartition> toTopicIdPartitions(
      List<ConsumerProtocol.TopicPartitions> topics, ClusterImage image) {
    Set<TopicIdPartition> partitions = new HashSet<>();
    for (ConsumerProtocol.TopicPartitions topicPartitions : topics) {
      TopicImage topic = image.topic(topicPartitions.topic());
      if (topic != null && !topic.id().isZero()) {
        topicPartitions
            .partitions()
            .forEach(number -> partitions.add(new TopicIdPartition(topic.id(), number)));
      }
    }
    return partitions;
  }
}
