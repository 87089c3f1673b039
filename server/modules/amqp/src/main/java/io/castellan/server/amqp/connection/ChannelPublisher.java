package io.castellan.server.amqp.connection;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.amqp.protocol.TxMethod;
import io.castellan.server.amqp.broker.DirectReplies;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ChannelCounters.Kind;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.routing.ExchangeRouter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A channel's publishes, with their confirms or transactions.
 *
 * <p>A publish is acked only when all of its queues have confirmed it, and nacked if any has
 * refused it. The other queues keep a nacked message. Shards commit independently, so confirms may
 * leave out of order.
 */
final class ChannelPublisher {
  /** A message is routed when it is published, also if a transaction holds it back. */
  private record Publish(ClientChannel.Routed routed, boolean mandatory) {}

  private final AmqpChannel channel;
  private final AmqpConnection connection;
  private final ChannelConsumers consuming;

  /** The sequence numbers that wait for their queues, in ascending order. */
  private final Set<Long> unconfirmed = new LinkedHashSet<>();

  private final List<Long> confirmed = new ArrayList<>();
  private @Nullable List<Publish> transaction;
  private boolean confirming;
  private long lastSequence;

  ChannelPublisher(AmqpChannel channel, ChannelConsumers consuming) {
    this.channel = channel;
    this.connection = channel.connection;
    this.consuming = consuming;
  }

  void publish(BasicMethod.Publish method, Content content) {
    if (method.immediate()) {
      throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "immediate=true");
    }
    boolean restoring = connection.handshake.restoreQueue != null;
    if (restoring && !channel.access.hasTag("impersonator")) {
      throw new AmqpException(
          ReplyCode.ACCESS_REFUSED, "x-restore-queue needs the tag impersonator");
    }
    ExchangeRouter.Table table =
        channel.core.target(restoring ? "" : method.exchange(), method.routingKey());
    BasicProperties properties = BasicProperties.parse(content.properties());
    Message message =
        DirectReplies.QUEUE.equals(properties.replyTo())
            ? Message.of(
                method.exchange(),
                method.routingKey(),
                properties.withReplyTo(consuming.replyName()),
                content.body())
            : Message.of(method.exchange(), method.routingKey(), properties, content);
    channel.core.checkUserId(properties.userId());
    for (String key : message.otherKeys()) {
      channel.access.checkTopic(Right.WRITE, table.exchange(), key);
    }
    Publish publish = new Publish(route(table, message), method.mandatory());
    if (transaction != null) {
      connection.client.input.keep(publish.routed.heapBytes(), true);
      transaction.add(publish);
    } else if (confirming) {
      long sequence = ++lastSequence;
      unconfirmed.add(sequence);
      store(publish, ok -> onStored(sequence, ok));
    } else {
      store(publish, ok -> {});
    }
  }

  private void store(Publish publish, Consumer<Boolean> whenStored) {
    Message message = publish.routed.message();
    boolean reply = connection.handshake.restoreQueue == null && ClientChannel.isReply(message);
    Confirm confirm = channel.core.beginStore(publish.routed, reply, confirming, whenStored);
    if (publish.routed.queues().isEmpty() && !reply) {
      channel.counters.add(publish.mandatory ? Kind.RETURN_UNROUTABLE : Kind.DROP_UNROUTABLE);
      if (publish.mandatory) {
        channel.send(
            new BasicMethod.Return(
                ReplyCode.NO_ROUTE.code(), "NO_ROUTE", message.exchange(), message.routingKey()),
            message);
        if (connection.broker.memory().deliveries.isOverdrawn()) {
          confirm.expect();
          connection
              .broker
              .memory()
              .deliveries
              .whenRoom()
              .thenRunAsync(() -> confirm.done(true), connection.worker.loop());
        }
      }
    }
    // The confirm cannot complete before this, so a basic.return always precedes its basic.ack.
    confirm.done(true);
  }

  private ClientChannel.Routed route(ExchangeRouter.Table table, Message message) {
    String restoreQueue = connection.handshake.restoreQueue;
    if (restoreQueue == null) {
      return channel.core.route(table, message);
    }
    Queue queue = connection.broker.definitions().queue(channel.access.vhost(), restoreQueue);
    return new ClientChannel.Routed(
        queue == null ? List.of() : List.of(queue), message.withHistory());
  }

  private void onStored(long sequence, boolean ok) {
    unconfirmed.remove(sequence);
    if (!ok) {
      // A nack leaves at once, because a later ack with the multiple flag would cover its number.
      channel.send(new BasicMethod.Nack(sequence, false, false));
      return;
    } else if (confirmed.isEmpty()) {
      connection.worker.loop().execute(this::flushConfirms);
    }
    confirmed.add(sequence);
    channel.counters.add(Kind.CONFIRM);
  }

  /** Sends one ack for all before the first unconfirmed publish, and one each for the others. */
  void flushConfirms() {
    long firstOpen = unconfirmed.isEmpty() ? Long.MAX_VALUE : unconfirmed.iterator().next();
    Collections.sort(confirmed);
    for (int i = 0; i < confirmed.size(); i++) {
      long sequence = confirmed.get(i);
      if (i + 1 == confirmed.size() || confirmed.get(i + 1) > firstOpen) {
        channel.send(new BasicMethod.Ack(sequence, i > 0 && sequence < firstOpen));
      }
    }
    confirmed.clear();
  }

  void handle(Method method) {
    if (method instanceof ConfirmMethod.Select select) {
      if (transaction != null) {
        throw failed("cannot switch from tx to confirm mode");
      }
      confirming = true;
      channel.reply(select.noWait(), new ConfirmMethod.SelectOk());
    } else if (method instanceof TxMethod.Select) {
      if (confirming) {
        throw failed("cannot switch from confirm to tx mode");
      }
      transaction = transaction == null ? new ArrayList<>() : transaction;
      consuming.unacked().beginTransactions();
      channel.send(new TxMethod.SelectOk());
    } else if (!(method instanceof TxMethod.Commit || method instanceof TxMethod.Rollback)) {
      throw AmqpChannel.unexpected();
    } else if (transaction == null) {
      throw failed("channel is not transactional");
    } else if (method instanceof TxMethod.Commit) {
      commit();
    } else {
      rollBack();
      channel.send(new TxMethod.RollbackOk());
    }
  }

  /**
   * Sends the transaction's publishes and acks to their queues, and responds once all are
   * confirmed. This is not atomic: if a queue refuses its part or this node fails, the other parts
   * stay in effect.
   */
  private void commit() {
    CompletableFuture<Boolean> stored = new CompletableFuture<>();
    Confirm all = new Confirm(stored::complete);
    for (Publish publish : takeTransaction()) {
      all.expect();
      store(publish, all::done);
    }
    consuming.unacked().commit(all);
    all.done(true);
    channel.await(
        stored,
        ok -> {
          if (!ok) {
            throw failed("partial tx completion");
          }
          channel.send(new TxMethod.CommitOk());
        });
  }

  void rollBack() {
    takeTransaction();
    consuming.unacked().rollBack();
  }

  private List<Publish> takeTransaction() {
    if (transaction == null) {
      return List.of();
    }
    List<Publish> taken = transaction;
    transaction = new ArrayList<>();
    taken.forEach(publish -> connection.client.input.keep(-publish.routed.heapBytes(), false));
    return taken;
  }

  boolean isConfirming() {
    return confirming;
  }

  int unconfirmed() {
    return unconfirmed.size();
  }

  int uncommitted() {
    return transaction == null ? 0 : transaction.size();
  }

  private static AmqpException failed(String detail) {
    return new AmqpException(ReplyCode.PRECONDITION_FAILED, detail);
  }
}
