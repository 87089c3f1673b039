package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.schema.BufferedRecords;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/** The Kafka requests for the metadata topic. They are not retried. Not thread-safe. */
final class MetadataClient implements AutoCloseable {
  static final String TOPIC = "__remote_log_metadata";
  static final long LATEST = -1;
  static final long EARLIEST = -2;

  private static final int TIMEOUT_MS = 10_000;

  /** A newly watched partition waits up to this long for the next fetch. */
  private static final int FETCH_WAIT_MS = 500;

  private static final int FETCH_BYTES = 1 << 20;

  /** The last version that names topics. For Fetch, it is also the first to detect truncation. */
  private static final int VERSION_BY_NAME = 12;

  /**
   * One partition of a fetch response.
   *
   * @param leaderEpoch that of the request, which a leader in another epoch refuses
   * @param truncated whether the log lacks the offset, or records that were read before it
   */
  record Fetched(
      int partition, int leaderEpoch, ErrorCode error, boolean truncated, byte[] batches) {}

  private final IntFunction<KafkaSender> newConsumer;
  private final IntFunction<KafkaSender> newProducer;

  // Each leader has two connections, so that writes do not wait behind a fetch.
  private final Map<Integer, KafkaSender> consumers = new HashMap<>();
  private final Map<Integer, KafkaSender> producers = new HashMap<>();

  /** Takes what connects to a broker by its id. */
  MetadataClient(IntFunction<KafkaSender> newConsumer, IntFunction<KafkaSender> newProducer) {
    this.newConsumer = newConsumer;
    this.newProducer = newProducer;
  }

  /**
   * Returns a partition's first offset or its high watermark. Unlike a fetch, this fails while a
   * new leader's high watermark is behind its predecessor's (KIP-207).
   */
  CompletableFuture<Long> listOffset(int leader, int partition, long timestamp) {
    var wanted = List.of(new ListOffsets.Request.Partition(partition, -1, timestamp, 1));
    var request =
        new ListOffsets.Request(
            -1, (byte) 0, List.of(new ListOffsets.Request.Topic(TOPIC, wanted)), TIMEOUT_MS);
    var call =
        KafkaCall.of(request, ListOffsets.Response.class)
            .since(5)
            .map(response -> response.topics().get(0).partitions().get(0));
    return producers
        .computeIfAbsent(leader, newProducer::apply)
        .send(call)
        .thenCompose(found -> checked(found.errorCode(), found.offset()));
  }

  /** Commits a record, and returns the offset after it. */
  CompletableFuture<Long> append(int leader, int partition, long timeMs, MetadataEvent event) {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch).append(timeMs, null, event.encode()).finish();
    var data =
        List.of(new Produce.Request.PartitionProduceData(partition, RecordsPayload.of(batch)));
    var topics = List.of(new Produce.Request.TopicProduceData(TOPIC, Uuid.ZERO, data));
    var call =
        KafkaCall.of(
                new Produce.Request(null, (short) -1, TIMEOUT_MS, topics), Produce.Response.class)
            .versions(3, VERSION_BY_NAME)
            .map(response -> response.responses().get(0).partitionResponses().get(0));
    return producers
        .computeIfAbsent(leader, newProducer::apply)
        .send(call)
        .thenCompose(appended -> checked(appended.errorCode(), appended.baseOffset() + 1));
  }

  /** Returns a partition's entry for {@link #fetch}. */
  static Fetch.Request.Partition from(int partition, int leaderEpoch, long offset, int lastEpoch) {
    return new Fetch.Request.Partition(
        partition, leaderEpoch, offset, lastEpoch, -1, FETCH_BYTES, Uuid.ZERO, Long.MAX_VALUE);
  }

  /** Waits for records. The partitions that come first get the response's space first. */
  CompletableFuture<List<Fetched>> fetch(int leader, List<Fetch.Request.Partition> partitions) {
    var request =
        new Fetch.Request(
            null,
            -1,
            new Fetch.Request.ReplicaState(-1, -1),
            FETCH_WAIT_MS,
            /* minBytes= */ 1,
            FETCH_BYTES,
            /* isolationLevel= */ (byte) 0,
            /* sessionId= */ 0,
            /* sessionEpoch= */ -1,
            List.of(new Fetch.Request.Topic(TOPIC, Uuid.ZERO, partitions)),
            List.of(),
            "");
    Map<Integer, Integer> epochs = new HashMap<>();
    partitions.forEach(each -> epochs.put(each.partition(), each.currentLeaderEpoch()));
    var call =
        KafkaCall.of(request, Fetch.Response.class)
            .versions(VERSION_BY_NAME, VERSION_BY_NAME)
            .map(
                response ->
                    response.responses().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(data -> copy(data, epochs.getOrDefault(data.partitionIndex(), -1)))
                        .toList());
    return consumers.computeIfAbsent(leader, newConsumer::apply).send(call);
  }

  private static Fetched copy(Fetch.Response.PartitionData data, int leaderEpoch) {
    ErrorCode error = ErrorCode.forCode(data.errorCode());
    return new Fetched(
        data.partitionIndex(),
        leaderEpoch,
        error,
        error == ErrorCode.OFFSET_OUT_OF_RANGE || data.divergingEpoch().endOffset() >= 0,
        data.records() instanceof BufferedRecords records
            ? ByteBufUtil.getBytes(records.buffer())
            : new byte[0]);
  }

  private static CompletableFuture<Long> checked(short errorCode, long offset) {
    ErrorCode error = ErrorCode.forCode(errorCode);
    return error == ErrorCode.NONE
        ? CompletableFuture.completedFuture(offset)
        : CompletableFuture.failedFuture(new IOException(describe(error)));
  }

  /** Returns an error's name, and what an operator can do about it. */
  static String describe(ErrorCode error) {
    return switch (error) {
      case TOPIC_AUTHORIZATION_FAILED ->
          error + ". Add the client's user to super.users, or allow it to read and write the topic";
      case NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND ->
          error + ". Start the brokers that are down, or lower the topic's min.insync.replicas";
      default -> error.toString();
    };
  }

  @Override
  public void close() {
    consumers.values().forEach(KafkaSender::close);
    producers.values().forEach(KafkaSender::close);
  }
}
