package io.castellan.server.stomp;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.frontend.ChannelCounters;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What a client has after its login. As on RabbitMQ, it counts as one channel. */
final class StompSession {
  /** A client that leaves this much unread must read it before it can subscribe to more. */
  private static final int MAX_UNREAD_BYTES = 4 << 20;

  final StompConnection connection;
  final ClientSocket client;
  final StompLogin login;
  final ClientChannel channel;
  final StompQueues queues;
  final StompAcks acks;
  final StompTransactions transactions;

  private final StompReceipts receipts;
  private final StompSubscriptions subscriptions;
  private boolean open = true;

  StompSession(StompConnection connection, StompLogin login) {
    this.connection = connection;
    this.login = login;
    client = connection.client;
    VhostAccess access =
        new VhostAccess(
            client.broker.definitions(), login.vhost(), login.user(), client.peer.getAddress());
    channel = new ClientChannel(client, 1, access, client.kind().protocol());
    queues = new StompQueues(channel);
    acks = new StompAcks(connection, channel, login);
    receipts = new StompReceipts(connection, channel.work);
    transactions = new StompTransactions(client.input);
    subscriptions = new StompSubscriptions(this);
  }

  boolean isOpen() {
    return open;
  }

  void handle(StompFrame frame) {
    String receipt = frame.header("receipt");
    switch (frame.command()) {
      case "SEND" -> send(frame);
      case "SUBSCRIBE" ->
          after(
              client.output.queuedBytes() > MAX_UNREAD_BYTES
                  ? client.output.drained()
                  : completedFuture(null),
              _ -> after(subscriptions.subscribe(frame), done -> receipts.send(receipt)));
      case "UNSUBSCRIBE" -> after(subscriptions.unsubscribe(frame), done -> receipts.send(receipt));
      case "ACK", "NACK" -> {
        Consumer<Confirm> settlement = acks.parse(frame, subscriptions::contains);
        if (transactions.defer(frame, () -> {}, settlement)) {
          receipts.send(receipt);
        } else {
          receipts.sendAfter(receipt, settlement);
        }
      }
      case "BEGIN" -> {
        transactions.begin(frame);
        receipts.send(receipt);
      }
      case "COMMIT" -> after(transactions.commit(frame, receipts), applied -> {});
      case "ABORT" -> {
        transactions.abort(frame);
        receipts.send(receipt);
      }
      default ->
          throw StompException.refusal(
              "Bad command", "Could not interpret command \"" + frame.command() + "\"\n");
    }
  }

  /** Holds back later frames, and the session's end, until a future completes. */
  private <T> void after(CompletableFuture<T> future, Consumer<T> action) {
    if (future.isDone() && !future.isCompletedExceptionally()) {
      action.accept(future.join());
      return;
    }
    channel.work.expect();
    connection.backlog.await(
        future.whenComplete((result, failure) -> channel.work.done(true)),
        result -> {
          if (open) {
            action.accept(result);
          }
        });
  }

  private void send(StompFrame frame) {
    if (frame.header("message-id") != null) {
      throw StompException.refusal("Invalid header", "'message-id' is not allowed on 'SEND'.\n");
    }
    StompDestination destination = StompDestination.of(frame, connection.config.topicExchange());
    after(
        queues
            .declareTarget(destination, frame)
            .thenCompose(_ -> subscriptions.replyAddress(frame)),
        replyTo -> {
          Message message =
              StompMessages.fromFrame(frame, destination, replyTo.orElse(null), channel);
          String receipt = frame.header("receipt");
          Runnable check = () -> channel.target(message.exchange(), message.routingKey());
          if (!transactions.defer(frame, check, commit -> publish(message, receipt, commit))) {
            publish(message, receipt, null);
          }
        });
  }

  private void publish(Message message, @Nullable String receipt, @Nullable Confirm commit) {
    ClientChannel.Routed routed =
        channel.route(channel.target(message.exchange(), message.routingKey()), message);
    receipts.sendAfter(
        receipt,
        stored -> {
          List<Confirm> waiting = commit == null ? List.of(stored) : List.of(stored, commit);
          waiting.forEach(Confirm::expect);
          channel.store(
              routed,
              receipt != null,
              ok -> {
                if (ok && receipt != null) {
                  channel.counters.add(ChannelCounters.Kind.CONFIRM);
                }
                waiting.forEach(confirm -> confirm.done(ok));
              });
        });
  }

  void shutDown() {
    if (open) {
      open = false;
      transactions.abortAll();
      subscriptions.cancelAll(); // First, so that requeued messages do not come back here.
      acks.requeueAll();
      client.registry.onChannelClosed(login.user());
      channel.work.done(true);
    }
  }

  ConnectionInfo.ChannelInfo describe() {
    return new ConnectionInfo.ChannelInfo(
        channel.number,
        false,
        false,
        subscriptions.prefetch(),
        0,
        acks.size(),
        receipts.size(),
        transactions.size(),
        0,
        channel.counters.snapshot(),
        subscriptions.describe());
  }
}
