package io.castellan.server.amqp.shovel;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.Subscription;
import io.castellan.server.amqp.client.Subscription.Delivery;
import io.castellan.server.amqp.config.AmqpUri;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.message.MemoryPool;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's source, and the messages that it has taken from there and not passed on yet. They may
 * outlive their link. Owned by the shovel's thread; any thread may read the counts.
 */
final class ShovelIntake {
  private static final int MAX_BATCH = 1000;
  private static final long MAX_BATCH_BYTES = 4 << 20;

  /** Bounds the cancelled consumers whose deliveries the source has to track. */
  private static final int MAX_WINDOWS = 100;

  /**
   * Each timeout would return the refused messages, and count towards their delivery limit.
   * RabbitMQ takes this only from the queue.
   */
  private static final FieldValue CONSUMER_TIMEOUT_MS = FieldValue.of(TimeUnit.DAYS.toMillis(365));

  private final ShovelConfig shovel;
  private final ShovelConfig.Source source;
  private final ShovelConnector connector;
  private final MemoryPool memory;
  private final StreamPosition position;
  private final boolean countsReturns;

  /** Without acknowledgements, what arrives after the last counted message would be lost. */
  private final boolean noAck;

  /** Whether the source delivers a lost consumer's messages to the next one. */
  private final boolean redelivers;

  /** By id, which is {@link #idBase} plus the delivery tag. The schedule has the same ones. */
  private final NavigableMap<Long, Delivery> messages = new TreeMap<>();

  private final OfferSchedule schedule = new OfferSchedule();

  /** The messages up to this id came on links that are gone. */
  private long idBase;

  /** The messages up to this id came to earlier consumers. */
  private long windowBase;

  /** How many of the messages count towards the present consumer's prefetch. */
  private int inWindow;

  private long lastId;
  private long heldBytes;

  /** The size of the messages that were taken since all had been offered. */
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
    FieldTable arguments = source.consumerArguments();
    FieldValue timeout =
        requireNonNullElse(arguments.get("x-consumer-timeout"), CONSUMER_TIMEOUT_MS);
    countsReturns = FieldValue.of(true).equals(arguments.get(Arguments.COUNT_RETURNS));
    position =
        new StreamPosition(
            arguments
                .with("x-consumer-timeout", timeout)
                .with(Arguments.COUNT_RETURNS, FieldValue.of(countsReturns)));
    remaining = Math.max(0, source.deleteAfter());
    noAck = shovel.ackMode() == ShovelConfig.AckMode.NO_ACK && remaining == ShovelConfig.NEVER;
    boolean temporary =
        source.side().declarations().stream()
            .anyMatch(method ->
                method instanceof QueueMethod.Declare queue
                    && (queue.exclusive() || queue.autoDelete() || queue.queue().isEmpty()));
    redelivers = !temporary && !noAck && !position.isStream();
  }

  /** Connects unless the link is still open, and returns its URI. */
  AmqpUri connect() throws IOException {
    if (connected == null || !connected.link().isOpen()) {
      disconnect();
      connected = connector.open(shovel, source.side(), "the source");
    }
    return connected.uri();
  }

  /** Returns whether a consumer would get messages again that may not survive another return. */
  private boolean isPaused() {
    return subscription == null && redelivers && !messages.isEmpty();
  }

  /** Returns why messages do not pass, or null. */
  @Nullable String stuckReason() {
    String reason = schedule.stuckReason();
    return reason != null && isPaused()
        ? reason
            + ". The shovel consumes nothing until they pass, because the source could drop them at its delivery limit"
        : reason;
  }

  /** Starts to consume, unless it already does or is paused. */
  void subscribe() throws IOException {
    if (subscription != null || isPaused()) {
      return;
    }
    AmqpLink link = link();
    try {
      // A stream's length includes what has been moved.
      if (source.deleteAfter() == ShovelConfig.QUEUE_LENGTH && !position.hasMoved()) {
        remaining = link.inspect(source.queue()).messageCount();
      }
      if (remaining > 0) {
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

  /** Returns whether another message may be taken now. */
  boolean hasRoom() {
    if (subscription == null || messages.isEmpty()) {
      return subscription != null;
    }
    long maxBytes = Math.min(MAX_BATCH_BYTES, memory.limit() / 16);
    int batch = schedule.readyCount();
    // Refused messages are no part of the batch. They may fill a third of the pool, which leaves
    // other shovels room for the largest message, and a single one never stops the rest.
    return messages.size() < remaining
        && !(schedule.hasRefused() && shovel.destination().isOneQueue())
        && (batch == 0 || (batch < MAX_BATCH && batchBytes < maxBytes))
        && (heldBytes < maxBytes || messages.size() == 1 || memory.used() < memory.limit() / 3)
        && !memory.isContended();
  }

  /** Takes a message, if one arrives in time. Ask {@link #hasRoom} first. */
  boolean take(int waitMs) throws IOException {
    if (needsNewWindow()) {
      requireNonNull(subscription).renew(position.consumerArguments());
      startWindow();
    }
    Delivery delivery = requireNonNull(subscription).poll(waitMs);
    if (delivery != null
        && idBase + delivery.method().deliveryTag() == windowBase + 1
        && position.takeAnnouncement(delivery)) {
      link().send(new BasicMethod.Ack(delivery.method().deliveryTag(), false));
      flush();
      return take(waitMs);
    }
    if (delivery != null) {
      lastId = idBase + delivery.method().deliveryTag();
      batchBytes = size(delivery) + (schedule.readyCount() == 0 ? 0 : batchBytes);
      messages.put(lastId, delivery);
      inWindow++;
      schedule.add(lastId, ShovelRewriter.route(shovel, delivery.method()));
      if (position.isStream()) {
        position.pass(delivery);
      }
      count(size(delivery));
      returned &= delivery.method().redelivered();
    }
    return delivery != null;
  }

  /**
   * Returns whether held messages fill the prefetch. The consumer then has no delivery on its way,
   * so the next one keeps the order.
   */
  private boolean needsNewWindow() {
    return !noAck
        && inWindow == source.prefetch()
        && messages.size() < MAX_WINDOWS * source.prefetch()
        && schedule.readyCount() == 0
        && schedule.stuckReason() != null
        && position.resumesAfter(get(messages.lastKey()));
  }

  private void startWindow() {
    windowBase = lastId;
    inWindow = 0;
  }

  OfferSchedule schedule() {
    return schedule;
  }

  Delivery get(long id) {
    return requireNonNull(messages.get(id));
  }

  /** Removes what the destination has taken, and acknowledges it if its link is still there. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes the counts.
  void ack(List<Long> ids) {
    long nowMs = connector.broker().clock().monotonicMs();
    long bytes = 0;
    for (long id : ids) {
      bytes += size(requireNonNull(messages.remove(id)));
      schedule.onConfirmed(id, nowMs);
      inWindow -= id > windowBase ? 1 : 0;
    }
    count(-bytes);
    List<Long> tags = ids.stream().filter(id -> id > idBase).map(id -> id - idBase).toList();
    if (!tags.isEmpty() && !noAck) {
      // Invariant: no acknowledgement covers a message that is still held.
      link().ack(tags, messages.headMap(ids.get(ids.size() - 1)).isEmpty());
    }
    forwarded += ids.size();
    if (remaining != ShovelConfig.NEVER) {
      // A message that comes again counts then.
      remaining -= redelivers ? tags.size() : ids.size();
    }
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
    if (redelivers
        && !returned
        && messages.values().stream().noneMatch(held -> held.method().redelivered())) {
      returned = !messages.isEmpty();
      disconnect();
    }
  }

  /**
   * Closes the link. Invariant: a message is forgotten only if the source will deliver it again.
   */
  void disconnect() {
    if (connected != null) {
      connected.link().close();
      if (redelivers
          && !countsReturns
          && connected.link().serverProperties().get(Arguments.COUNT_RETURNS) != null) {
        messages.tailMap(idBase, false).clear(); // This return brings them no nearer to a limit.
      }
    }
    connected = null;
    subscription = null;
    idBase = lastId;
    startWindow();
    if (redelivers) {
      retain(ShovelIntake::nearsDeliveryLimit);
    }
  }

  /**
   * Returns whether a quorum queue has had the message back before. Its limit is not known here.
   */
  private static boolean nearsDeliveryLimit(Delivery delivery) {
    return delivery.method().redelivered() && delivery.headers().get("x-delivery-count") != null;
  }

  void close() {
    retain(message -> false);
    disconnect();
  }

  private void retain(Predicate<Delivery> kept) {
    messages.values().removeIf(kept.negate());
    schedule.clear();
    messages.forEach((id, held) -> schedule.add(id, ShovelRewriter.route(shovel, held.method())));
    count(messages.values().stream().mapToLong(ShovelIntake::size).sum() - heldBytes);
  }

  private void count(long bytes) {
    heldBytes += bytes;
    memory.add(bytes);
    pending = messages.size();
  }

  private static long size(Delivery delivery) {
    return 512L + delivery.content().properties().length + delivery.content().body().length;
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
