package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A consumer of a stream. Settling a message, in whatever way, only makes room for the next. Owned
 * by one event loop.
 */
final class StreamConsumer implements QueueClient.Subscription, QueueClient.Receipt {
  private static final String FILTER_VALUE = "x-stream-filter-value";

  /** Asks for a first, empty message whose header says where each partition starts. */
  private static final String ANNOUNCE = "x-kafka-announce-offsets";

  /** How much is delivered before the socket has taken it, and in one turn of the event loop. */
  private static final int WINDOW_BYTES = 256 * 1024;

  final Queue queue;
  private final BrokerWorker worker;
  private final QueueClient.Receiver receiver;
  private final TopicReader reader;
  private final StreamCounts.Local counts;
  private final int prefetch;
  private final long minOffset;
  private final Set<String> filters;
  private final boolean matchesUnfiltered;
  private @Nullable Message announcement;
  private int unacked;
  private long unsentBytes;
  private boolean scheduled;
  private boolean cancelled;

  /** What a new consumer reads. */
  record Source(
      Queue queue,
      ReadAheadBudget readAhead,
      Map<String, TopicReader> sentinels,
      String topic,
      StartOffset start,
      long[] positions,
      BooleanSupplier permit) {}

  StreamConsumer(
      BrokerWorker worker,
      Source source,
      QueueClient.Options options,
      QueueClient.Receiver receiver,
      StreamCounts.Local counts) {
    this.worker = worker;
    this.queue = source.queue;
    this.receiver = receiver;
    this.counts = counts;
    this.prefetch = options.prefetch();
    this.minOffset = source.start.minOffset();
    this.filters = filters(options.arguments().get("x-stream-filter"));
    this.matchesUnfiltered =
        FieldValue.of(true).equals(options.arguments().get("x-stream-match-unfiltered"));
    if (FieldValue.of(true).equals(options.arguments().get(ANNOUNCE))) {
      announcement = announce(source.positions);
    }
    this.reader =
        new TopicReader(
            worker,
            source.readAhead,
            source.topic,
            queue.name(),
            source.positions,
            source.permit,
            this::wake);
    reader.shareWaits(source.sentinels);
    if (source.start.kind() == StartOffset.Kind.LAST) {
      reader.startWithWholeBatches();
    }
    counts.consumers.increment();
  }

  private Message announce(long[] positions) {
    Map<String, FieldValue> offsets = new HashMap<>();
    for (int partition = 0; partition < positions.length; partition++) {
      offsets.put(String.valueOf(partition), FieldValue.of(positions[partition]));
    }
    FieldTable headers =
        FieldTable.EMPTY.with(StartOffset.PARTITION_OFFSETS, FieldValue.of(FieldTable.of(offsets)));
    return Message.of("", queue.name(), BasicProperties.EMPTY.withHeaders(headers), new byte[0]);
  }

  private static Set<String> filters(@Nullable FieldValue argument) {
    return Stream.ofNullable(argument)
        .flatMap(value -> requireNonNullElse(value.asList(), List.of(value)).stream())
        .flatMap(value -> Stream.ofNullable(value.asString()))
        .collect(Collectors.toSet());
  }

  /** Delivers what it can, in a task of its own. */
  void wake() {
    if (!hasRoom()) {
      reader.pause();
    } else if (!scheduled) {
      scheduled = true;
      worker.loop().execute(this::deliver);
    }
  }

  private boolean hasRoom() {
    return !cancelled && unacked < prefetch && unsentBytes < WINDOW_BYTES;
  }

  private void deliver() {
    for (long readBytes = 0; hasRoom(); ) {
      if (readBytes >= WINDOW_BYTES) {
        // Unlike execute, this lets the loop poll its sockets first.
        worker.loop().schedule(this::deliver, 0, TimeUnit.MILLISECONDS);
        return;
      }
      boolean announces = announcement != null;
      Message message = announces ? announcement : reader.poll();
      announcement = null;
      if (message == null) {
        break;
      }
      readBytes += message.size();
      if (announces || isWanted(message)) {
        unacked++;
        unsentBytes += message.size();
        counts.delivered.increment();
        counts.unacked.increment();
        receiver.onDelivery(new QueueClient.Delivery(message, false, 0, this));
      }
    }
    scheduled = false;
    reader.pause();
  }

  private boolean isWanted(Message message) {
    if (filters.isEmpty() && minOffset == 0) {
      return true;
    }
    FieldTable headers = message.headers();
    FieldValue value = headers.get(FILTER_VALUE);
    return requireNonNull(requireNonNull(headers.get(RecordMapper.OFFSET)).asLong()) >= minOffset
        && (filters.isEmpty()
            || (value == null ? matchesUnfiltered : filters.contains(value.asString())));
  }

  @Override
  public void settle(Outcome outcome, @Nullable Confirm confirm) {
    unacked--;
    counts.unacked.decrement();
    if (outcome == Outcome.ACK) {
      counts.acked.increment();
    }
    wake();
  }

  @Override
  public void resume() {
    unsentBytes = 0;
    wake();
  }

  @Override
  public void requirePermits(boolean needsPermits) {
    throw new IllegalStateException("A stream has no global prefetch limit");
  }

  @Override
  public void permit(int count) {
    throw new IllegalStateException("A stream has no global prefetch limit");
  }

  void onMetadataChanged() {
    reader.onMetadataChanged();
  }

  /** Called periodically, and when a stream is deleted. Returns whether the consumer has ended. */
  boolean tick() {
    if (!cancelled && worker.broker().definitions().isDeleted(queue.id())) {
      cancel(false);
      receiver.onCancelled();
    } else if (!cancelled && reader.isStuck()) {
      receiver.onFailure(new AmqpException(ReplyCode.PRECONDITION_FAILED, TopicReader.TOO_LARGE));
    } else if (!cancelled && !reader.isWaiting()) {
      reader.tick();
    }
    return cancelled;
  }

  @Override
  public CompletableFuture<Void> cancel(boolean closing) {
    if (!cancelled) {
      cancelled = true;
      counts.consumers.decrement();
      reader.close();
    }
    return completedFuture(null);
  }
}
