package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.MessageDecodeLimits;
import io.castellan.kafka.protocol.schema.MessageLimitExceededException;
import io.castellan.kafka.protocol.schema.WireReader;
import io.castellan.server.kafka.common.NumericSystemProperty;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory and work that one request may cost. The defaults scale with the heap size, and
 * system properties override them. Apache Kafka has only {@code socket.request.max.bytes}.
 * Castellan needs stricter limits because the broker may share its heap with ZooKeeper and with
 * other brokers.
 *
 * @param client the decoding limits for client requests
 * @param controller the decoding limits for requests between the controller and a broker, which may
 *     list every partition of the cluster; never below the default limits
 * @param maxChanges how many resources one request may create or alter in ZooKeeper
 * @param maxNewPartitions how many partitions one request may create
 * @param maxResponseBytes the maximum size of a response, excluding records
 * @param maxHeldBytes a memory limit that applies separately to all large requests in flight, all
 *     large unread responses, and all large group member metadata
 */
public record KafkaResourceLimits(
    MessageDecodeLimits client,
    MessageDecodeLimits controller,
    int maxChanges,
    int maxNewPartitions,
    int maxResponseBytes,
    long maxHeldBytes) {
  static final String MAX_ENTRIES_PROPERTY = "castellan.request.max.entries";
  static final String MAX_FIELD_BYTES_PROPERTY = "castellan.request.max.field.bytes";
  static final String MAX_RESPONSE_BYTES_PROPERTY = "castellan.response.max.bytes";

  /**
   * The system property that sets {@link #maxHeldBytes}, the memory limit shared by all large
   * requests and responses.
   */
  public static final String MAX_HELD_BYTES_PROPERTY = "castellan.large.messages.max.bytes";

  private static final String MAX_CHANGES_PROPERTY = "castellan.request.max.changes";
  private static final String MAX_NEW_PARTITIONS_PROPERTY = "castellan.request.max.new.partitions";

  /**
   * The highest default limit on the number of entries, such as topics and partitions, in one
   * request. The default limit grows with the heap size up to this value. It stops there because
   * processing each entry takes event loop time.
   */
  private static final int MAX_DEFAULT_ENTRIES = 300_000;

  /**
   * The default limit on the resources that one request may create or alter. It equals a KRaft
   * controller's limit on the metadata records that one request may generate.
   */
  private static final int DEFAULT_CHANGES = 10_000;

  /**
   * Estimated heap size of one entry of a decoded request, such as a topic or partition, including
   * its part of the response.
   */
  static final int BYTES_PER_ENTRY = 256;

  /** Estimated heap size of a new partition, with a safety margin. */
  private static final int BYTES_PER_NEW_PARTITION = 8 << 10;

  /**
   * The heap that is reserved for uses other than partitions. Only the remaining heap counts when
   * computing how many partitions one request may create.
   */
  private static final long RESERVED_BYTES = 64 << 20;

  private static volatile @Nullable KafkaResourceLimits current;

  /**
   * Returns the request limits of this process, which are derived from the heap size and system
   * properties.
   *
   * @throws io.castellan.server.config.ConfigException if a system property is not a positive
   *     number
   */
  public static KafkaResourceLimits get() {
    KafkaResourceLimits limits = current;
    if (limits == null) {
      limits = of(System::getProperty, Runtime.getRuntime().maxMemory());
      current = limits;
    }
    return limits;
  }

  static KafkaResourceLimits of(Function<String, @Nullable String> properties, long heapBytes) {
    int entriesByHeap = (int) Math.min(heapBytes / (4 * BYTES_PER_ENTRY), WireReader.MAX_ELEMENTS);
    int fieldBytesByHeap = (int) Math.min(heapBytes / 16, Integer.MAX_VALUE);
    int entries =
        intValue(properties, MAX_ENTRIES_PROPERTY, Math.min(entriesByHeap, MAX_DEFAULT_ENTRIES));
    int fieldBytes = intValue(properties, MAX_FIELD_BYTES_PROPERTY, fieldBytesByHeap);
    return new KafkaResourceLimits(
        new MessageDecodeLimits(entries, fieldBytes, true),
        new MessageDecodeLimits(
            Math.max(entries, entriesByHeap), Math.max(fieldBytes, fieldBytesByHeap), false),
        intValue(properties, MAX_CHANGES_PROPERTY, DEFAULT_CHANGES),
        intValue(
            properties,
            MAX_NEW_PARTITIONS_PROPERTY,
            Math.min(
                Math.max((heapBytes - RESERVED_BYTES) / BYTES_PER_NEW_PARTITION, 2_000), 100_000)),
        intValue(properties, MAX_RESPONSE_BYTES_PROPERTY, Math.min(heapBytes / 8, 256 << 20)),
        NumericSystemProperty.getPositive(
            properties, MAX_HELD_BYTES_PROPERTY, heapBytes / 3, Long.MAX_VALUE));
  }

  private static int intValue(
      Function<String, @Nullable String> properties, String name, long fallback) {
    return (int) NumericSystemProperty.getPositive(properties, name, fallback, Integer.MAX_VALUE);
  }

  MessageDecodeLimits forApi(ApiKey api) {
    return isControlPlane(api) ? controller : client;
  }

  /**
   * Returns whether the API is used between the controller and brokers. The cluster's state depends
   * on these requests, so client load must not starve them.
   */
  static boolean isControlPlane(ApiKey api) {
    return switch (api) {
      case LEADER_AND_ISR, STOP_REPLICA, UPDATE_METADATA, ALTER_PARTITION, CONTROLLED_SHUTDOWN ->
          true;
      default -> false;
    };
  }

  /**
   * Returns an error message if one request would create or alter more resources, such as topics,
   * than the limit allows. Otherwise returns null.
   */
  public @Nullable String checkChanges(int count) {
    return count <= maxChanges
        ? null
        : limitMessage("changes", maxChanges, "resources", MAX_CHANGES_PROPERTY);
  }

  /** Returns an error message if a request creates too many partitions, or null. */
  public @Nullable String checkNewPartitions(long count) {
    return count <= maxNewPartitions
        ? null
        : limitMessage("creates", maxNewPartitions, "partitions", MAX_NEW_PARTITIONS_PROPERTY);
  }

  /** Returns the error message for a request that exceeded a decoding limit. */
  static String describe(MessageLimitExceededException e) {
    return e.limit() == MessageLimitExceededException.Limit.ENTRIES
        ? limitMessage("has", e.max(), "entries", MAX_ENTRIES_PROPERTY)
        : limitMessage(
            "has", e.max(), "bytes in strings and byte fields", MAX_FIELD_BYTES_PROPERTY);
  }

  /**
   * Returns the error message for a request that would use too much memory because its long group
   * ID is copied for each partition; see {@link GroupIdOverhead}.
   */
  String repeatedGroupIdMessage() {
    return limitMessage(
        "has",
        client.maxCopiedBytes(),
        "bytes in strings, counting its group id once per entry",
        MAX_FIELD_BYTES_PROPERTY);
  }

  String responseTooLargeMessage() {
    return limitMessage(
        "needs a response of", maxResponseBytes, "bytes", MAX_RESPONSE_BYTES_PROPERTY);
  }

  /**
   * Returns the error message for a request whose duplicate entries make its response larger than
   * {@link RequestContext#maxBytesWithRepeats}.
   */
  static String tooManyRepeatsMessage(int maxBytes) {
    return "The request repeats entries and needs a response of more than "
        + maxBytes
        + " bytes. Name each entry once.";
  }

  /**
   * Returns the error message for a large request or response that is rejected because other large
   * messages have used up the shared memory.
   */
  String memoryExhaustedMessage(String messageKind) {
    return "Large "
        + messageKind
        + " already hold the "
        + maxHeldBytes
        + " bytes that they may use together. Retry later, or raise the broker's heap or -D"
        + MAX_HELD_BYTES_PROPERTY
        + ".";
  }

  private static String limitMessage(String verb, int max, String unit, String property) {
    return "The request "
        + verb
        + " more than "
        + max
        + " "
        + unit
        + ". Split it, or raise -D"
        + property
        + " on the broker.";
  }
}
