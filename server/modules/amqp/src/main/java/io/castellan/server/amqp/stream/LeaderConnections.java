package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.kafkaclient.BrokerPool;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** A connection to each broker that leads a partition in use. Owned by one event loop. */
final class LeaderConnections implements AutoCloseable {
  static final long RETRY_MS = 50;

  /** How long a lookup is retried. */
  private static final int TIMEOUT_MS = 20_000;

  /** What the lookups of one request share. It may name a partition only once. */
  private record Batch(int leader, long timestamp) {}

  final BrokerWorker worker;
  final LogCluster cluster;
  private final BrokerPool clients;
  private final Map<Batch, Map<Lookup, CompletableFuture<Found>>> unsent = new HashMap<>();
  private boolean closed;

  LeaderConnections(BrokerWorker worker) {
    this(worker, LogCluster.MAX_BATCH_BYTES);
  }

  LeaderConnections(BrokerWorker worker, int maxResponseBytes) {

    this.worker = worker;
    this.cluster = worker.broker().cluster();
    this.clients = new BrokerPool(id -> cluster.boundedClient(id, maxResponseBytes));
  }

  int leader(String topic, int partition) {
    return InternalTopic.leader(cluster, topic, partition);
  }

  /** Sends a call, and completes on the loop. */
  <T> CompletableFuture<T> send(int brokerId, KafkaCall<?, T> call) {
    CompletableFuture<T> result =
        closed || brokerId < 0
            ? failedFuture(new IOException("the partition has no leader"))
            : clients.send(brokerId, call);
    return result.whenCompleteAsync((value, failure) -> {}, worker.loop());
  }

  /** Runs a task after a delay, unless this is closed by then. */
  void later(long delayMs, Runnable task) {
    worker
        .loop()
        .schedule(
            () -> {
              if (!closed) {
                task.run();
              }
            },
            delayMs,
            TimeUnit.MILLISECONDS);
  }

  /** Fails the calls to brokers that have left, which may never answer. */
  void dropDead() {
    clients.retain(cluster.liveBrokers());
  }

  /** Fails all calls in flight. The next call connects again. */
  void disconnect() {
    clients.close();
  }

  /** Returns {@link #offset} for each partition of a topic. */
  CompletableFuture<long[]> offsets(String topic, int partitions, long timestamp) {
    long[] offsets = new long[partitions];
    return CompletableFuture.allOf(
            IntStream.range(0, partitions)
                .mapToObj(i -> offset(topic, i, timestamp).thenAccept(found -> offsets[i] = found))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> offsets);
  }

  /**
   * Returns the first committed offset at or after a time, or -1 if there is none.
   *
   * @param timestamp in milliseconds, or {@link TopicCalls#EARLIEST} or {@link TopicCalls#LATEST}
   */
  CompletableFuture<Long> offset(String topic, int partition, long timestamp) {
    CompletableFuture<Long> result = new CompletableFuture<>();
    lookUp(topic, partition, timestamp, nowMs() + TIMEOUT_MS, result);
    return result;
  }

  private void lookUp(
      String topic,
      int partition,
      long timestamp,
      long deadlineMs,
      CompletableFuture<Long> result) {
    ask(new Lookup(topic, partition, timestamp))
        .whenComplete((found, failure) -> {
          ErrorCode error = failure == null ? found.error() : ErrorCode.LEADER_NOT_AVAILABLE;
          if (error == ErrorCode.NONE) {
            result.complete(found.offset());
          } else if (error.isRetriable() && nowMs() < deadlineMs && !closed) {
            worker
                .loop()
                .schedule(
                    () -> lookUp(topic, partition, timestamp, deadlineMs, result),
                    RETRY_MS,
                    TimeUnit.MILLISECONDS);
          } else {
            result.completeExceptionally(
                new AmqpException(
                    ReplyCode.INTERNAL_ERROR, "cannot read topic '" + topic + "': " + error));
          }
        });
  }

  /**
   * Joins the lookups of one turn of the loop, because the statistics ask for all streams at once.
   */
  private CompletableFuture<Found> ask(Lookup lookup) {
    Batch batch = new Batch(leader(lookup.topic(), lookup.partition()), lookup.timestamp());
    if (!unsent.containsKey(batch)) {
      worker.loop().execute(() -> flush(batch));
    }
    return unsent
        .computeIfAbsent(batch, first -> new HashMap<>())
        .computeIfAbsent(lookup, first -> new CompletableFuture<>());
  }

  private void flush(Batch batch) {
    Map<Lookup, CompletableFuture<Found>> asked = requireNonNull(unsent.remove(batch));
    send(batch.leader, TopicCalls.listOffsets(List.copyOf(asked.keySet()), true, TIMEOUT_MS))
        .thenAccept(answers -> {
          for (Found found : answers) {
            Lookup lookup = new Lookup(found.topic(), found.partition(), batch.timestamp);
            requireNonNull(asked.remove(lookup)).complete(found);
          }
        })
        .whenComplete((_, failure) -> asked.values().forEach(rest -> rest.cancel(false)));
  }

  long nowMs() {
    return worker.broker().clock().monotonicMs();
  }

  @Override
  public void close() {
    closed = true;
    clients.close();
  }
}
