package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafkaclient.BrokerPool;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Fetched;
import io.castellan.server.kafkaclient.TopicCalls.From;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/** The Kafka requests for the metadata topic. They are not retried. Not thread-safe. */
final class MetadataClient implements AutoCloseable {
  static final String TOPIC = "__remote_log_metadata";

  private static final int TIMEOUT_MS = 10_000;

  /** A newly watched partition waits up to this long for the next fetch. */
  private static final int FETCH_WAIT_MS = 500;

  private static final int FETCH_BYTES = 1 << 20;

  // Each leader has two connections, so that writes do not wait behind a fetch.
  private final BrokerPool consumers;
  private final BrokerPool producers;

  /** Takes what connects to a broker by its id. */
  MetadataClient(IntFunction<KafkaSender> newConsumer, IntFunction<KafkaSender> newProducer) {
    this.consumers = new BrokerPool(newConsumer);
    this.producers = new BrokerPool(newProducer);
  }

  /**
   * Returns a partition's first offset or its high watermark. Unlike a fetch, this fails while a
   * new leader's high watermark is behind its predecessor's (KIP-207).
   */
  CompletableFuture<Long> listOffset(int leader, int partition, long timestamp) {
    var call = TopicCalls.listOffset(new Lookup(TOPIC, partition, timestamp));
    return producers
        .send(leader, call.since(TopicCalls.MONOTONIC_OFFSETS_VERSION))
        .thenCompose(found -> checked(found.error().code(), found.offset()));
  }

  /** Commits a record, and returns the offset after it. */
  CompletableFuture<Long> append(int leader, int partition, long timeMs, MetadataEvent event) {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch).append(timeMs, null, event.encode()).finish();
    return producers
        .send(leader, TopicCalls.produce(TOPIC, partition, batch, TIMEOUT_MS))
        .thenCompose(appended -> checked(appended.errorCode(), appended.baseOffset() + 1));
  }

  /** Returns a partition's entry for {@link #fetch}. */
  static From from(int partition, int leaderEpoch, long offset, int lastEpoch) {
    return new From(TOPIC, partition, offset, FETCH_BYTES, leaderEpoch, lastEpoch);
  }

  /** Waits for records. The partitions that come first get the response's space first. */
  CompletableFuture<List<Fetched>> fetch(int leader, List<From> partitions) {
    var call = TopicCalls.fetch(partitions, FETCH_BYTES, FETCH_WAIT_MS, false);
    return consumers.send(leader, call.map(TopicCalls::copy));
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
    consumers.close();
    producers.close();
  }
}
