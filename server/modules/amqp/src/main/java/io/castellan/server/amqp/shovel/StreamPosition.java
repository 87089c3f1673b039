package io.castellan.server.amqp.shovel;

import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.client.Subscription.Delivery;
import io.castellan.server.amqp.stream.StreamTopicConfigs;
import java.util.HashMap;
import java.util.Map;

/**
 * Where a shovel's next consumer of a stream starts. A stream keeps its messages and no consumer's
 * offset, so the configured arguments would repeat or skip some.
 */
final class StreamPosition {
  private static final String OFFSET = "x-stream-offset";
  private static final String PARTITION = "x-kafka-partition";
  private static final String PARTITION_OFFSETS = "x-kafka-offsets";
  private static final String ANNOUNCE = "x-kafka-announce-offsets";

  private final Map<String, FieldValue> partitions = new HashMap<>();
  private FieldTable arguments;
  private boolean moved;
  private boolean announced;

  StreamPosition(FieldTable consumerArguments) {
    arguments = consumerArguments;
    FieldValue given = requireNonNullElse(arguments.get(PARTITION_OFFSETS), FieldValue.VOID);
    partitions.putAll(requireNonNullElse(given.asTable(), FieldTable.EMPTY).entries());
  }

  /** Whether the source is a stream. Only the arguments show that: any message can have headers. */
  boolean isStream() {
    return arguments.get(OFFSET) != null;
  }

  /** Returns false if a new consumer might skip what follows this message in a stream. */
  boolean resumesAfter(Delivery delivery) {
    return isStream() || delivery.headers().get(OFFSET) == null;
  }

  boolean hasMoved() {
    return moved;
  }

  /** Only Castellan knows the two arguments for partitions. Other servers ignore them. */
  FieldTable consumerArguments() {
    return isStream()
        ? arguments
            .with(PARTITION_OFFSETS, FieldValue.of(FieldTable.of(partitions)))
            .with(ANNOUNCE, FieldValue.of(true))
        : arguments;
  }

  /**
   * Turns a start that moves with the clock into a time, for a source that announces no offsets and
   * delivers nothing before the consumer is lost.
   *
   * @param nowMs a time before the consumer started
   */
  void onSubscribed(long nowMs) {
    String start = requireNonNullElse(arguments.get(OFFSET), FieldValue.VOID).asString();
    long ageMs = "next".equals(start) || "last".equals(start) ? 0 : StreamTopicConfigs.ageMs(start);
    if (ageMs >= 0) {
      arguments = arguments.with(OFFSET, FieldValue.timestamp(Math.max(0, nowMs - ageMs) / 1000));
    }
  }

  /** Takes the offsets from a consumer's first delivery, or returns false if it is a message. */
  boolean takeAnnouncement(Delivery delivery) {
    FieldTable headers = delivery.headers();
    FieldTable offsets =
        requireNonNullElse(headers.get(PARTITION_OFFSETS), FieldValue.VOID).asTable();
    if (!isStream() || offsets == null || headers.get(OFFSET) != null) {
      return false;
    }
    announced = true;
    partitions.putAll(offsets.entries());
    return true;
  }

  /** Moves behind a message, which the shovel must then keep until it has passed it on. */
  void pass(Delivery delivery) {
    FieldTable headers = delivery.headers();
    Long offset = requireNonNullElse(headers.get(OFFSET), FieldValue.VOID).asLong();
    Long partition = requireNonNullElse(headers.get(PARTITION), FieldValue.VOID).asLong();
    if (offset == null) {
      return;
    }
    moved = true;
    if (partition == null && !announced) {
      arguments = arguments.with(OFFSET, FieldValue.of(offset + 1));
    } else {
      partitions.put(requireNonNullElse(partition, 0L).toString(), FieldValue.of(offset + 1));
    }
  }
}
