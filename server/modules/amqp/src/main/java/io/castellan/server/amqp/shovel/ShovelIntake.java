package io.castellan.server.amqp.shovel;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.Subscription;
import io.castellan.server.amqp.client.Subscription.Delivery;
import io.castellan.server.amqp.config.AmqpUri;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.amqp.message.MemoryPool;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source, and the batch that it has taken from there and not passed on yet. The batch
 * may outlive its link, and no new consumer starts before it is empty. Owned by the shovel's
 * thread; any thread may read the counts.
 */
final class ShovelIntake {
  private static final int MAX_BATCH = 1000;
  private static final long MAX_BATCH_BYTES = 4 << 20;

  private final ShovelConfig shovel;
  private final ShovelConfig.Source source;
  private final ShovelConnector connector;
  private final MemoryPool memory;
  private final StreamPosition position;

  /** Without acknowledgements, what arrives after the last counted message would be lost. */
  private final boolean noAck;

  /** By delivery tag. */
  private final NavigableMap<Long, Delivery> batch = new TreeMap<>();

  private long batchBytes;

  /** Whether messages that were given back may be on their way here again. */
  private boolean returned;

  private ShovelConnector.@Nullable Connected connected;
  private @Nullable Subscription subscription;
  private volatile int pending;
  private volatile long forwarded;
  private volatile long remaining;

  ShovelIntake(ShovelConfig shovel, ShovelConnector connector) {
    this.shovel = shovel;
    this.connector = connector;
    source = shovel.source();
    memory = connector.memory();
    position = new StreamPosition(source.consumerArguments());
    remaining = Math.max(0, source.deleteAfter());
    noAck = shovel.ackMode() == ShovelConfig.AckMode.NO_ACK && remaining == ShovelConfig.NEVER;
  }

  /** Connects unless the link is still open, and returns its URI. */
  AmqpUri connect() throws IOException {
    if (connected == null || !connected.link().isOpen()) {
      disconnect();
      connected = connector.open(shovel, source.side(), "the source");
    }
    return connected.uri();
  }

  /** Starts to consume, unless it already does. */
  void subscribe() throws IOException {
    AmqpLink link = link();
    try {
      // A stream's length includes what has been moved.
      if (subscription == null
          && source.deleteAfter() == ShovelConfig.QUEUE_LENGTH
          && !position.hasMoved()) {
        remaining = link.inspect(source.queue()).messageCount();
      }
      if (subscription == null && remaining > 0) {
        int prefetch = source.prefetch() == 0 ? 0 : (int) Math.min(source.prefetch(), remaining);
        long nowMs = connector.broker().clock().wallClockMs();
        subscription =
            new Subscription(link, source.queue(), prefetch, noAck, position.consumerArguments());
        position.onSubscribed(nowMs);
      }
    } catch (IOException e) {
      disconnect();
      throw e;
    }
  }

  /** Adds a message to the batch, if it has room and one arrives in time. */
  boolean take(int waitMs) throws IOException {
    if (!batch.isEmpty()
        && (batch.size() >= Math.min(MAX_BATCH, remaining)
            || batchBytes >= Math.min(MAX_BATCH_BYTES, memory.limit() / 16)
            || memory.isContended())) {
      return false;
    }
    Delivery delivery = requireNonNull(subscription).poll(waitMs);
    if (delivery != null
        && delivery.method().deliveryTag() == 1
        && position.takeAnnouncement(delivery)) {
      link().send(new BasicMethod.Ack(1, false));
      flush();
      return take(waitMs);
    }
    if (delivery != null) {
      batch.put(delivery.method().deliveryTag(), delivery);
      count(size(delivery));
      returned &= delivery.method().redelivered();
    }
    return delivery != null;
  }

  /** Returns the oldest messages of the batch. */
  List<Delivery> first(int count) {
    return batch.values().stream().limit(count).toList();
  }

  /** Removes what the destination has taken, and acknowledges it if its link is still there. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes the counts.
  void ack(long tag, boolean multiple) {
    Collection<Delivery> done = batch.subMap(multiple ? 0 : tag, true, tag, true).values();
    forwarded += done.size();
    if (subscription != null && !noAck) {
      link().send(new BasicMethod.Ack(tag, multiple));
    }
    boolean resumes = position.isStream() && batch.headMap(tag).size() < done.size();
    if (resumes) {
      done.forEach(position::pass);
    }
    // Any other message whose link was lost comes again, and counts then.
    if ((subscription != null || resumes) && remaining != ShovelConfig.NEVER) {
      remaining -= done.size();
    }
    drop(done);
  }

  /** Sends the acknowledgements. If that fails, the next {@link #take} says so. */
  void flush() {
    try {
      if (connected != null) {
        connected.link().flush();
      }
    } catch (IOException e) {
      // The link has kept the cause.
    }
  }

  /**
   * Lets other consumers have the messages while the destination is down, but only once, because
   * each return counts towards a quorum queue's delivery limit. A stream's are never locked.
   */
  void releaseOnce() {
    if (!position.isStream()
        && !returned
        && batch.values().stream().noneMatch(held -> held.method().redelivered())) {
      returned = !batch.isEmpty();
      release();
    }
  }

  /** Gives the messages back, for other consumers, unless they would not be kept at the source. */
  void release() {
    boolean temporary =
        source.side().declarations().stream()
            .anyMatch(
                method ->
                    method instanceof QueueMethod.Declare queue
                        && (queue.exclusive() || queue.autoDelete() || queue.queue().isEmpty()));
    if (!temporary && !noAck) {
      close();
    }
  }

  void disconnect() {
    if (connected != null) {
      connected.link().close();
    }
    connected = null;
    subscription = null;
  }

  void close() {
    disconnect();
    drop(batch.values());
  }

  private void drop(Collection<Delivery> deliveries) {
    long bytes = deliveries.stream().mapToLong(ShovelIntake::size).sum();
    deliveries.clear();
    count(-bytes);
  }

  private void count(long bytes) {
    batchBytes += bytes;
    memory.add(bytes);
    pending = batch.size();
  }

  private static long size(Delivery delivery) {
    return 256L + delivery.content().properties().length + delivery.content().body().length;
  }

  private AmqpLink link() {
    return requireNonNull(connected).link();
  }

  int pending() {
    return pending;
  }

  long forwarded() {
    return forwarded;
  }

  /** Returns how many messages are left before the shovel ends, or {@link ShovelConfig#NEVER}. */
  long remaining() {
    return remaining;
  }
}
