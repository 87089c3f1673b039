package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.LimitExceededException;
import io.castellan.kafka.protocol.schema.ReadLimits;
import io.castellan.kafka.protocol.schema.WireReader;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What one request may cost. The defaults follow the size of the heap, which all brokers of a
 * process share, and system properties override them. Apache Kafka has only {@code
 * socket.request.max.bytes}, but there the heap is not also ZooKeeper's.
 *
 * @param client the limits of decoding a client's request
 * @param controller the limits of decoding a request between the controller and a broker, which may
 *     name every partition of the cluster with its replicas; never below the default
 * @param maxChanges how many resources one request may create or alter in ZooKeeper
 * @param maxNewPartitions how many partitions one request may create
 * @param maxResponseBytes the size of a response, without records
 * @param maxHeldBytes the memory of all large requests in flight; separately, that of all large
 *     responses that clients have not read, and that of group members' large metadata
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

  /** Handlers run on event loops, so time bounds the entries where memory does not. */
  private static final int MAX_DEFAULT_ENTRIES = 300_000;

  /** As many as a KRaft controller changes for one request. */
  private static final int DEFAULT_CHANGES = 10_000;

  /** An estimate of the heap that an entry takes, decoded and with its part of the response. */
  static final int BYTES_PER_ENTRY = 256;

  /** The heap that a new partition takes, with a margin; an empty one keeps about 5 KB. */
  private static final int BYTES_PER_NEW_PARTITION = 8 << 10;

  /** The part of the heap that one request's new partitions leave to everything else. */
  private static final long RESERVED_BYTES = 64 << 20;

  private static volatile @Nullable RequestLimits current;

  /**
   * The limits of this process.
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

  /** Whether the cluster's state depends on the API, so that no client's load may crowd it out. */
  static boolean isControlPlane(ApiKey api) {
    return switch (api) {
      case LEADER_AND_ISR, STOP_REPLICA, UPDATE_METADATA, ALTER_PARTITION, CONTROLLED_SHUTDOWN ->
          true;
      default -> false;
    };
  }

  /** The error message for a request that changes so many resources; null if that is allowed. */
  public @Nullable String checkChanges(int count) {
    return count <= maxChanges ? null : exceeded("changes", maxChanges, "resources", CHANGES);
  }

  /** The error message for a request that creates so many partitions; null if that is allowed. */
  public @Nullable String checkNewPartitions(long count) {
    return count <= maxNewPartitions
        ? null
        : exceeded("creates", maxNewPartitions, "partitions", NEW_PARTITIONS);
  }

  /** The error message for a request that could not be decoded within the limits. */
  static String describe(LimitExceededException e) {
    return e.limit() == LimitExceededException.Limit.ENTRIES
        ? exceeded("has", e.max(), "entries", ENTRIES)
        : exceeded("has", e.max(), "bytes in strings and byte fields", FIELD_BYTES);
  }

  /** The error message for a request that is too large by {@link RepeatedGroupIds}. */
  String groupIdTooOften() {
    return exceeded(
        "has",
        client.maxCopiedBytes(),
        "bytes in strings, counting its group id once per entry",
        FIELD_BYTES);
  }

  /** The error message for a request whose response is too large. */
  String responseTooLarge() {
    return exceeded("needs a response of", maxResponseBytes, "bytes", RESPONSE_BYTES);
  }

  /** The error message for a response above {@link RequestContext#maxBytesWithRepeats}. */
  static String tooManyRepeats(int maxBytes) {
    return "The request repeats entries and needs a response of more than "
        + maxBytes
        + " bytes. Name each entry once.";
  }

  /** The error message for a large request or response that others leave no memory for. */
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
