package io.castellan.server.amqp.management;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.Origin;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient.Delivery;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Moves dead letters back to the queues in which they last died. No other queue gets a copy, and a
 * dead letter leaves its queue only after the other has stored it.
 */
final class Redrive {
  private static final int BATCH_MESSAGES = 200;
  private static final long BATCH_BYTES = 4 << 20;

  /** The skipped messages are held until the end, so that they are not taken again. */
  private static final int MAX_SKIPPED = 10_000;

  private final AmqpBroker broker;
  private final VhostAccess access;
  private final Queue source;
  private final MessageFetcher getter;
  private final List<CompletableFuture<Boolean>> batch = new ArrayList<>();
  private long batchBytes;
  private long moved;
  private long skipped;

  Redrive(AmqpBroker broker, VhostAccess access, Queue source, MessageFetcher getter) {
    this.broker = broker;
    this.access = access;
    this.source = source;
    this.getter = getter;
  }

  long moved() {
    return moved;
  }

  long skipped() {
    return skipped;
  }

  /**
   * Tries up to so many of the messages that are there now. A dead letter that dies again stays.
   */
  void run(long count) {
    for (long left = count; left > 0 && skipped < MAX_SKIPPED; ) {
      Delivery delivery = getter.next();
      if (delivery == null) {
        break;
      }
      left = Math.min(left - 1, delivery.remaining());
      batch.add(getter.call(worker -> move(worker, delivery)));
      batchBytes += delivery.message().size();
      if (batch.size() == BATCH_MESSAGES || batchBytes > BATCH_BYTES) {
        finishBatch();
      }
    }
    finishBatch();
  }

  private void finishBatch() {
    long succeeded = batch.stream().filter(BlockingWait::result).count();
    moved += succeeded;
    skipped += batch.size() - succeeded;
    batch.clear();
    batchBytes = 0;
  }

  private CompletableFuture<Boolean> move(BrokerWorker worker, Delivery delivery) {
    Message deadLetter = delivery.message();
    FieldTable death =
        DeathReason.deaths(deadLetter.headers()).findFirst().orElse(FieldTable.EMPTY);
    Queue target = broker.definitions().queue(source.vhost(), text(death.get("queue")));
    if (target == null || target.type() == QueueType.DELAY || target.id() == source.id()) {
      return completedFuture(false);
    }
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    Confirm stored =
        new Confirm(ok -> {
          // A queue that was deleted meanwhile confirms what it drops.
          boolean arrived = ok && !broker.definitions().isDeleted(target.id());
          Confirm acked = new Confirm(_ -> done.complete(arrived));
          if (arrived) {
            getter.settle(delivery.receipt(), Outcome.ACK, acked);
          }
          acked.done(true);
        });
    worker.enqueue(access, List.of(target), restore(deadLetter, death, target), stored);
    stored.done(true);
    return done;
  }

  /**
   * Gives a dead letter its original exchange and routing key, by which consumers may dispatch.
   * Anyone can write an x-death header, so that needs the permission to publish with them.
   */
  private Message restore(Message deadLetter, FieldTable death, Queue target) {
    FieldValue keys = death.get("routing-keys");
    String key =
        text(
            Stream.ofNullable(keys == null ? null : keys.asList())
                .flatMap(List::stream)
                .findFirst()
                .orElse(null));
    Exchange exchange = broker.definitions().exchange(source.vhost(), text(death.get("exchange")));
    Origin origin = deadLetter.originFor(key);
    boolean original =
        exchange != null
            && !exchange.name().isEmpty()
            && (origin != null || ShortString.length(key) <= ShortString.MAX_LENGTH)
            && mayPublish(exchange, key);
    // A quorum queue adds its count to each delivery.
    BasicProperties properties =
        deadLetter.parseProperties().withHeaders(deadLetter.headers().without("x-delivery-count"));
    return new Message(
        original ? requireNonNull(exchange).name() : "",
        original ? key : target.name(),
        List.of(),
        properties.toBytes(),
        deadLetter.body(),
        deadLetter.persistent(),
        deadLetter.priority(),
        deadLetter.ttlMs(),
        deadLetter.hasDied(),
        false,
        original ? origin : null);
  }

  private boolean mayPublish(Exchange exchange, String key) {
    try {
      access.checkExchange(VhostAccess.Right.WRITE, exchange.name());
      access.checkTopic(VhostAccess.Right.WRITE, exchange, key);
      return true;
    } catch (AmqpException e) {
      return false;
    }
  }

  private static String text(@Nullable FieldValue value) {
    return value == null ? "" : Objects.requireNonNullElse(value.asString(), "");
  }
}
