package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.LimitExceededException;
import io.castellan.kafka.protocol.schema.ReadLimits;
import io.castellan.kafka.protocol.schema.WireReader;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory and work that one request may cost. The defaults scale with the heap, which all
 * brokers of a process share, and system properties override them. Apache Kafka has only {@code
 * socket.request.max.bytes}, but it does not share its heap with ZooKeeper.
 *
 * @param client the decoding limits for client requests
 * @param controller the decoding limits for requests between the controller and a broker, which may
 *     list every partition of the cluster with its replicas; never below the default
 * @param maxChanges how many resources one request may create or alter in ZooKeeper
 * @param maxNewPartitions how many partitions one request may create
 * @param maxResponseBytes the maximum size of a response, excluding records
 * @param maxHeldBytes the memory limit that applies separately to all large requests in flight, all
 *     large unread responses, and large group member metadata
 */
public record RequestLimits(
    ReadLimits client,
    ReadLimits controller,
    int maxChanges,
    int maxNewPartitions,
    int maxResponseBytes,
    long maxHeldBytes) {
  static final String ENTRIES = "castellan.request.max.entries";
  static final String FIELD_BYTES = "castellan.request.max.field.bytes";
  static final String RESPONSE_BYTES = "castellan.response.max.bytes";

  /** The system property for {@link #maxHeldBytes}. */
  public static final String HELD_BYTES = "castellan.large.messages.max.bytes";

  private static final String CHANGES = "castellan.request.max.changes";
  private static final String NEW_PARTITIONS = "castellan.request.max.new.partitions";

  /**
   * Caps the default on large heaps, because handlers run on event loops and each entry takes time.
   */
  private static final int MAX_DEFAULT_ENTRIES = 300_000;

  /** Matches the number of records that a KRaft controller allows one request to change. */
  private static final int DEFAULT_CHANGES = 10_000;

  /** Estimated heap size of one decoded entry, including its part of the response. */
  static final int BYTES_PER_ENTRY = 256;

  /** Estimated heap size of a new partition, with a safety margin. */
  private static final int BYTES_PER_NEW_PARTITION = 8 << 10;

  /** Heap that is set aside for everything else when the limit on new partitions is derived. */
  private static final long RESERVED_BYTES = 64 << 20;

  private static volatile @Nullable RequestLimits current;

  /**
   * Returns the limits of this process.
   *
   * @throws ConfigException if a system property is not a positive number
   */
  public static RequestLimits get() {
    RequestLimits limits = current;
    if (limits == null) {
      limits = of(System::getProperty, Runtime.getRuntime().maxMemory());
      current = limits;
    }
    return limits;
  }

  static RequestLimits of(Function<String, @Nullable String> properties, long heapBytes) {
    int entriesByHeap = (int) Math.min(heapBytes / (4 * BYTES_PER_ENTRY), WireReader.MAX_ELEMENTS);
    int fieldBytesByHeap = (int) Math.min(heapBytes / 16, Integer.MAX_VALUE);
    int entries = intValue(properties, ENTRIES, Math.min(entriesByHeap, MAX_DEFAULT_ENTRIES));
    int fieldBytes = intValue(properties, FIELD_BYTES, fieldBytesByHeap);
    return new RequestLimits(
        new ReadLimits(entries, fieldBytes, true),
        new ReadLimits(
            Math.max(entries, entriesByHeap), Math.max(fieldBytes, fieldBytesByHeap), false),
        intValue(properties, CHANGES, DEFAULT_CHANGES),
        intValue(
            properties,
            NEW_PARTITIONS,
            Math.min(
                Math.max((heapBytes - RESERVED_BYTES) / BYTES_PER_NEW_PARTITION, 2_000), 100_000)),
        intValue(properties, RESPONSE_BYTES, Math.min(heapBytes / 8, 256 << 20)),
        NumberProperty.positive(properties, HELD_BYTES, heapBytes / 3, Long.MAX_VALUE));
  }

  private static int intValue(
      Function<String, @Nullable String> properties, String name, long fallback) {
    return (int) NumberProperty.positive(properties, name, fallback, Integer.MAX_VALUE);
  }

  ReadLimits forApi(ApiKey api) {
    return isControlPlane(api) ? controller : client;
  }

  /**
   * Returns whether the cluster's state depends on the API, in which case client load must not
   * starve it.
   */
  static boolean isControlPlane(ApiKey api) {
    return switch (api) {
      case LEADER_AND_ISR, STOP_REPLICA, UPDATE_METADATA, ALTER_PARTITION, CONTROLLED_SHUTDOWN ->
          true;
      default -> false;
    };
  }

  /** Returns an error message if a request changes too many resources, or null. */
  public @Nullable String checkChanges(int count) {
    return count <= maxChanges ? null : exceeded("changes", maxChanges, "resources", CHANGES);
  }

  /** Returns an error message if a request creates too many partitions, or null. */
  public @Nullable String checkNewPartitions(long count) {
    return count <= maxNewPartitions
        ? null
        : exceeded("creates", maxNewPartitions, "partitions", NEW_PARTITIONS);
  }

  /** Returns the error message for a request that exceeded a decoding limit. */
  static String describe(LimitExceededException e) {
    return e.limit() == LimitExceededException.Limit.ENTRIES
        ? exceeded("has", e.max(), "entries", ENTRIES)
        : exceeded("has", e.max(), "bytes in strings and byte fields", FIELD_BYTES);
  }

  /**
   * Returns the error message for a request that is too large according to {@link
   * RepeatedGroupIds}.
   */
  String groupIdTooOften() {
    return exceeded(
        "has",
        client.maxCopiedBytes(),
        "bytes in strings, counting its group id once per entry",
        FIELD_BYTES);
  }

  String responseTooLarge() {
    return exceeded("needs a response of", maxResponseBytes, "bytes", RESPONSE_BYTES);
  }

  /** Returns the error message for a response above {@link RequestContext#maxBytesWithRepeats}. */
  static String tooManyRepeats(int maxBytes) {
    return "The request repeats entries and needs a response of more than "
        + maxBytes
        + " bytes. Name each entry once.";
  }

  /**
   * Returns the error message for a large request or response when others have used up the shared
   * memory.
   */
  String tooMuchHeld(String what) {
    return "Large "
        + what
        + " already hold the "
        + maxHeldBytes
        + " bytes that they may use together. Retry later, or raise the broker's heap or -D"
        + HELD_BYTES
        + ".";
  }

  private static String exceeded(String verb, int max, String unit, String property) {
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
