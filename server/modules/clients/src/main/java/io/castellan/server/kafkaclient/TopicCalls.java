package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The calls that read and write topics as a client does. They name topics, because older clusters
 * have no topic ids. The caller finds the leader, and decides what to retry.
 */
public final class TopicCalls {
  /** The timestamp that asks for the high watermark, or for the last stable offset. */
  public static final long LATEST = -1;

  /** The timestamp that asks for the log start offset. */
  public static final long EARLIEST = -2;

  /** The timestamp that asks for the first offset on the leader's disk (KIP-405). */
  public static final long EARLIEST_LOCAL = -4;

  /** The timestamp that asks for the last offset in remote storage (KIP-1005). */
  public static final long LATEST_TIERED = -5;

  /** From this version of ListOffsets, a new leader withholds a stale high watermark (KIP-207). */
  public static final int MONOTONIC_OFFSETS_VERSION = 5;

  static final int LAST_VERSION_BY_NAME = 12;

  /**
   * A question for ListOffsets.
   *
   * @param leaderEpoch a leader in another epoch refuses, unless this is -1 (KIP-320)
   */
  public record Lookup(String topic, int partition, long timestamp, int leaderEpoch) {
    public Lookup(String topic, int partition, long timestamp) {
      this(topic, partition, timestamp, -1);
    }
  }

  /** The answer to a {@link Lookup}. Its offset is -1 if no record is that late. */
  public record Found(
      String topic, int partition, ErrorCode error, long offset, long timestamp, int leaderEpoch) {}

  /**
   * What to fetch from one partition.
   *
   * @param lastEpoch that of the record before the offset, by which the leader detects truncation,
   *     or -1
   */
  public record From(
      String topic, int partition, long offset, int maxBytes, int leaderEpoch, int lastEpoch) {
    public From(String topic, int partition, long offset, int maxBytes) {
      this(topic, partition, offset, maxBytes, -1, -1);
    }
  }

  /**
   * One partition of a Fetch response.
   *
   * @param truncated whether the log lacks the offset, or records that were read before it
   * @param batches a copy on the heap, whose last batch may be incomplete
   */
  public record Fetched(
      int partition,
      ErrorCode error,
      boolean truncated,
      ByteBuf batches,
      List<Fetch.Response.AbortedTransaction> aborted) {}

  private TopicCalls() {}

  /** Looks up offsets. The timeout applies to a search in remote storage. */
  public static KafkaCall<?, List<Found>> listOffsets(
      List<Lookup> lookups, boolean readCommitted, int timeoutMs) {
    var topics =
        byTopic(
            lookups,
            Lookup::topic,
            each ->
                new ListOffsets.Request.Partition(
                    each.partition, each.leaderEpoch, each.timestamp, 1),
            ListOffsets.Request.Topic::new);
    var request = new ListOffsets.Request(-1, (byte) (readCommitted ? 1 : 0), topics, timeoutMs);
    return KafkaCall.of(request, ListOffsets.Response.class)
        .since(
            lookups.stream()
                .mapToInt(each -> firstVersionWith(each.timestamp))
                .reduce(readCommitted ? 2 : 1, Math::max))
        .map(TopicCalls::found);
  }

  /** Looks up one offset in the local log, whether its record's transaction has ended or not. */
  public static KafkaCall<?, Found> listOffset(Lookup lookup) {
    return listOffsets(List.of(lookup), false, 0).map(found -> found.get(0));
  }

  /** Returns the first version of ListOffsets that knows a timestamp. */
  public static int firstVersionWith(long timestamp) {
    return timestamp == LATEST_TIERED ? 9 : timestamp == EARLIEST_LOCAL ? 8 : 1;
  }

  private static List<Found> found(ListOffsets.Response response) {
    List<Found> found = new ArrayList<>();
    for (var topic : response.topics()) {
      for (var each : topic.partitions()) {
        found.add(
            new Found(
                topic.name(),
                each.partitionIndex(),
                ErrorCode.forCode(each.errorCode()),
                each.offset(),
                each.timestamp(),
                each.leaderEpoch()));
      }
    }
    return found;
  }

  /** Fetches without a session. The partitions that come first get the response's space first. */
  public static KafkaCall<?, Fetch.Response> fetch(
      List<From> partitions, int maxBytes, int waitMs, boolean readCommitted) {
    var topics =
        byTopic(
            partitions,
            From::topic,
            from ->
                new Fetch.Request.Partition(
                    from.partition,
                    from.leaderEpoch,
                    from.offset,
                    from.lastEpoch,
                    -1,
                    from.maxBytes,
                    Uuid.ZERO,
                    Long.MAX_VALUE),
            (name, wanted) -> new Fetch.Request.Topic(name, Uuid.ZERO, wanted));
    var request =
        new Fetch.Request(
            null,
            -1,
            new Fetch.Request.ReplicaState(-1, -1),
            waitMs,
            /* minBytes= */ waitMs > 0 ? 1 : 0,
            maxBytes,
            (byte) (readCommitted ? 1 : 0),
            /* sessionId= */ 0,
            /* sessionEpoch= */ -1,
            topics,
            List.of(),
            "");
    // Version 4 adds the isolation level, and 12 the last epoch.
    boolean checksEpoch = partitions.stream().anyMatch(from -> from.lastEpoch >= 0);
    return KafkaCall.of(request, Fetch.Response.class)
        .versions(checksEpoch ? 12 : 4, LAST_VERSION_BY_NAME);
  }

  /** Fetches what one partition has now. */
  public static KafkaCall<?, Fetched> fetch(From from) {
    // A throttled response has no partitions (KIP-219).
    var throttled =
        new Fetched(
            from.partition,
            ErrorCode.THROTTLING_QUOTA_EXCEEDED,
            false,
            Unpooled.EMPTY_BUFFER,
            List.of());
    return fetch(List.of(from), from.maxBytes, 0, false)
        .map(response -> copy(response).stream().findFirst().orElse(throttled));
  }

  /** Copies a response out of its network buffer. For {@link KafkaCall#map}. */
  public static List<Fetched> copy(Fetch.Response response) {
    return response.responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(TopicCalls::copyPartition)
        .toList();
  }

  /** Like {@link #copy}, for one partition. */
  public static Fetched copyPartition(Fetch.Response.PartitionData data) {
    ErrorCode error = ErrorCode.forCode(data.errorCode());
    return new Fetched(
        data.partitionIndex(),
        error,
        error == ErrorCode.OFFSET_OUT_OF_RANGE || data.divergingEpoch().endOffset() >= 0,
        data.records() instanceof BufferedRecords records
            ? Unpooled.wrappedBuffer(ByteBufUtil.getBytes(records.buffer()))
            : Unpooled.EMPTY_BUFFER,
        Objects.requireNonNullElse(data.abortedTransactions(), List.of()));
  }

  /** Asks any broker for the id of an idempotent producer without transactions. */
  public static KafkaCall<?, InitProducerId.Response> initProducerId() {
    return KafkaCall.of(
        new InitProducerId.Request(null, Integer.MAX_VALUE, -1, (short) -1),
        InitProducerId.Response.class);
  }

  /** Appends one batch with {@code acks=all}. The connection consumes and releases the buffer. */
  public static KafkaCall<?, Produce.Response.PartitionProduceResponse> produce(
      String topic, int partition, ByteBuf batch, int timeoutMs) {
    return produce(Map.of(new PartitionId(topic, partition), batch), timeoutMs)
        .map(response -> response.responses().get(0).partitionResponses().get(0));
  }

  /** Appends to several partitions of one leader in the same way. */
  public static KafkaCall<?, Produce.Response> produce(
      Map<PartitionId, ByteBuf> records, int timeoutMs) {
    var topics =
        PartitionId.byTopic(
            records,
            (index, batches) ->
                new Produce.Request.PartitionProduceData(index, RecordsPayload.of(batches)),
            (name, data) -> new Produce.Request.TopicProduceData(name, Uuid.ZERO, data));
    return KafkaCall.of(
            new Produce.Request(null, (short) -1, timeoutMs, topics), Produce.Response.class)
        .versions(3, LAST_VERSION_BY_NAME);
  }

  static <E, P, T> List<T> byTopic(
      List<E> entries,
      Function<E, String> name,
      Function<E, P> partition,
      BiFunction<String, List<P>, T> topic) {
    Map<String, List<P>> groups = new LinkedHashMap<>();
    for (E entry : entries) {
      groups
          .computeIfAbsent(name.apply(entry), key -> new ArrayList<>())
          .add(partition.apply(entry));
    }
    return groups.entrySet().stream()
        .map(each -> topic.apply(each.getKey(), each.getValue()))
        .toList();
  }
}
