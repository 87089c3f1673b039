package io.castellan.server.amqp.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import io.castellan.server.amqp.stream.StreamCounts.Counts;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.kafkaclient.TopicCalls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The client of streams for one event loop. */
final class StreamClient implements QueueClient {
  private static final int PEEK_BYTES = 4 << 20;

  private record WriterKey(long queueId, int partition) {}

  final BrokerWorker worker;
  private final AmqpBroker broker;
  private final TopicAccess rights;
  private final StreamCounts counts;
  private final ReadAheadBudget readAhead;

  /** Separate connections, so that a lookup does not wait behind a batch that is replicating. */
  private final LeaderConnections produces;

  private final LeaderConnections lookups;
  private final Map<WriterKey, StreamWriter> writers = new HashMap<>();
  private final Set<StreamConsumer> consumers = new LinkedHashSet<>();
  private final Map<String, TopicReader> sentinels = new HashMap<>();
  private final Set<Peek> peeks = new LinkedHashSet<>();

  StreamClient(
      BrokerWorker worker, TopicAccess rights, StreamCounts counts, ReadAheadBudget readAhead) {
    this.readAhead = readAhead;
    this.worker = worker;
    this.broker = worker.broker();
    this.rights = rights;
    this.counts = counts;
    this.produces = new LeaderConnections(worker);
    this.lookups = new LeaderConnections(worker);
  }

  @Override
  public void publish(List<Queue> queues, Message message, Confirm confirm) {
    for (Queue queue : queues) {
      TopicLink link = broker.definitions().topicLink(queue.id());
      if (link == null) {
        confirm.expect();
        confirm.done(false);
        continue;
      }
      int partitions = broker.cluster().partitions(link.topic()).size();
      int partition =
          partitions <= 1 ? 0 : KeyPartitioner.partitionOf(RecordMapper.key(message), partitions);
      writers
          .computeIfAbsent(
              new WriterKey(queue.id(), partition),
              key ->
                  new StreamWriter(
                      produces,
                      produces.worker.broker().lease()::watch,
                      queue,
                      link.topic(),
                      partition))
          .add(message, confirm);
    }
  }

  @Override
  public CompletableFuture<Subscription> consume(Queue queue, Options options, Receiver receiver) {
    if (options.arguments().get("x-priority") != null) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "invalid arg 'x-priority' for " + queue + " of queue type rabbit_stream_queue");
    } else if (options.prefetch() == 0) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED, "consumer prefetch count is not set for stream " + queue);
    } else if (options.noAck()) {
      throw new AmqpException(
          ReplyCode.NOT_IMPLEMENTED, "automatic acknowledgement not supported by stream " + queue);
    }
    StartOffset start =
        StartOffset.parse(
            queue, options.arguments().get(RecordMapper.OFFSET), broker.clock().wallClockMs());
    Map<Integer, Long> given =
        StartOffset.parsePartitions(queue, options.arguments().get(StartOffset.PARTITION_OFFSETS));
    TopicLink link = broker.definitions().topicLink(queue.id());
    if (link == null) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED, queue + " has no topic yet; declare it again");
    }
    // Without metadata, which may be late on this node, the lookup waits for the first partition.
    int partitions = Math.max(1, broker.cluster().partitions(link.topic()).size());
    BooleanSupplier permit = rights.permit(queue, link);
    return start
        .resolve(lookups, link.topic(), partitions, given)
        .thenApply(positions -> {
          var source =
              new StreamConsumer.Source(
                  queue, readAhead, sentinels, link.topic(), start, positions, permit);
          StreamConsumer consumer =
              new StreamConsumer(worker, source, options, receiver, counts.local(queue.id()));
          consumers.add(consumer);
          consumer.wake();
          return consumer;
        });
  }

  @Override
  public CompletableFuture<Optional<Delivery>> get(Queue queue, MemoryPool turn) {
    return failedFuture(unsupported("basic.get", queue));
  }

  @Override
  public CompletableFuture<QueueStats> purge(Queue queue) {
    return failedFuture(unsupported("queue.purge", queue));
  }

  private static AmqpException unsupported(String method, Queue queue) {
    return new AmqpException(
        ReplyCode.NOT_IMPLEMENTED, method + " not supported by stream queues " + queue);
  }

  /**
   * As in RabbitMQ, the conditions are ignored and the count is 0. The keeper deletes the topic.
   */
  @Override
  public CompletableFuture<QueueStats> delete(Queue queue, boolean ifUnused, boolean ifEmpty) {
    return completedFuture(QueueStats.EMPTY);
  }

  @Override
  public CompletableFuture<QueueStats> stats(Queue queue, boolean isUse) {
    TopicLink link = broker.definitions().topicLink(queue.id());
    if (link == null || rights.isShutOut(queue, link)) {
      return completedFuture(QueueStats.EMPTY);
    }
    int partitions = broker.cluster().partitions(link.topic()).size();
    // RabbitMQ reports no consumers in a stream's declare-ok.
    CompletableFuture<Counts> consuming =
        isUse ? completedFuture(Counts.NONE) : counts.total(queue.id());
    return sum(link, partitions, TopicCalls.EARLIEST)
        .thenCompose(start ->
            sum(link, partitions, TopicCalls.LATEST)
                .thenCombineAsync(
                    consuming,
                    (end, total) ->
                        new QueueStats(
                            end - start,
                            total.unacked(),
                            (int) total.consumers(),
                            0,
                            0,
                            0,
                            end,
                            total.delivered(),
                            0,
                            total.acked(),
                            0),
                    worker.loop()));
  }

  private CompletableFuture<Long> sum(TopicLink link, int partitions, long timestamp) {
    return lookups
        .offsets(link.topic(), partitions, timestamp)
        .thenApply(offsets -> LongStream.of(offsets).sum());
  }

  @Override
  public CompletableFuture<List<Message>> peek(Queue queue, int count, long offset) {
    TopicLink link = broker.definitions().topicLink(queue.id());
    if (link == null) {
      return completedFuture(List.of());
    }
    BooleanSupplier permit = rights.permit(queue, link);
    return lookups
        .offsets(link.topic(), broker.cluster().partitions(link.topic()).size(), TopicCalls.LATEST)
        .thenCompose(ends -> new Peek(queue, link.topic(), ends, offset, count, permit).start());
  }

  void onMetadataChanged() {
    consumers.forEach(StreamConsumer::onMetadataChanged);
    peeks.forEach(peek -> peek.reader.onMetadataChanged());
  }

  /** Called periodically, and when a stream is deleted. */
  void tick() {
    produces.dropDead();
    lookups.dropDead();
    writers.values().removeIf(StreamWriter::isDeleted);
    List.copyOf(consumers).stream().filter(StreamConsumer::tick).forEach(consumers::remove);
    List.copyOf(peeks).forEach(peek -> peek.reader.tick());
  }

  void close() {
    consumers.forEach(consumer -> consumer.cancel(false));
    peeks.forEach(peek -> peek.reader.close());
    produces.close();
    lookups.close();
  }

  /** Reads some of a stream's messages. It returns what it has if the rest is slow to come. */
  private final class Peek {
    private static final long TIMEOUT_MS = 10_000;

    private final CompletableFuture<List<Message>> result = new CompletableFuture<>();
    private final List<Message> messages = new ArrayList<>();
    private final long deadlineMs = lookups.nowMs() + TIMEOUT_MS;
    private final TopicReader reader;
    private final long[] ends;
    private final int count;
    private long bytes;

    Peek(Queue queue, String topic, long[] ends, long offset, int count, BooleanSupplier permit) {
      this.ends = ends;
      this.count = count;
      long[] starts =
          LongStream.of(ends)
              .map(end -> offset < 0 ? Math.max(0, end + offset) : Math.min(end, offset))
              .toArray();
      this.reader =
          new TopicReader(worker, readAhead, topic, queue.name(), starts, permit, this::read);
    }

    CompletableFuture<List<Message>> start() {
      peeks.add(this);
      read();
      return result;
    }

    private void read() {
      while (messages.size() < count && bytes < PEEK_BYTES && lookups.nowMs() < deadlineMs) {
        Message message = reader.poll();
        if (message != null) {
          messages.add(message);
          bytes += message.size();
          continue;
        }
        long[] positions = reader.positions();
        if (IntStream.range(0, ends.length).anyMatch(i -> positions[i] < ends[i])) {
          return;
        }
        break;
      }
      peeks.remove(this);
      reader.close();
      result.complete(messages);
    }
  }
}
