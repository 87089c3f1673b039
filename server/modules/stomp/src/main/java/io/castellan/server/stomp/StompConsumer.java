package io.castellan.server.stomp;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ChannelCounters;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.QueueClient;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One subscription, which turns a queue's deliveries into MESSAGE frames. */
final class StompConsumer implements QueueClient.Receiver {
  private static final int CONSUMER_BYTES = 1024;

  /** A direct reply is not stored, so it is dropped if its requester leaves this much unread. */
  private static final int MAX_UNREAD_BYTES = 1 << 30;

  /**
   * What a client has asked for.
   *
   * @param destination null for a temporary queue
   */
  record Request(
      String tag,
      @Nullable String id,
      @Nullable StompDestination destination,
      StompAcks.Mode mode,
      int prefetch,
      FieldTable arguments) {
    /** Every MESSAGE repeats the tag, which a queue's flow control does not count. */
    private static final int MAX_TAG_LENGTH = 1024;

    Request {
      if (tag.length() > MAX_TAG_LENGTH) {
        throw StompException.fatal("Invalid header", "The subscription's id is too long\n");
      }
    }

    boolean isAuto() {
      return mode == StompAcks.Mode.AUTO;
    }

    int heapBytes() {
      return CONSUMER_BYTES + 4 * tag.length() + 8 * arguments.encodedSize();
    }
  }

  final Request request;

  private final StompSession session;
  private final ClientSocket client;
  private final ClientChannel channel;
  private final long firstNumber;
  private final Consumer<StompConsumer> onQueueDeleted;

  /** What has arrived after the socket closed. Released before the cancel, it would come back. */
  private final List<QueueClient.Receipt> unsent = new ArrayList<>();

  private @Nullable Queue queue;
  private QueueClient.@Nullable Subscription subscription;
  private @Nullable String replyName;
  private long timeoutMs;
  private boolean cancelled;

  StompConsumer(StompSession session, Request request, Consumer<StompConsumer> onQueueDeleted) {
    this.session = session;
    this.request = request;
    this.onQueueDeleted = onQueueDeleted;
    client = session.client;
    channel = session.channel;
    firstNumber = session.acks.nextNumber();
  }

  /** Starts even if it is cancelled already, because only that ends an auto-delete queue. */
  CompletableFuture<Void> consume(Queue source) {
    Arguments.checkConsumer(source, request.arguments);
    queue = source;
    timeoutMs = channel.ackTimeoutMs(source);
    QueueClient.Options options =
        new QueueClient.Options(
            request.isAuto(), request.prefetch, false, false, request.arguments);
    return client
        .worker
        .queues(source)
        .consume(source, options, this)
        .thenCompose(started -> {
          subscription = started;
          return cancelled ? cancel() : completedFuture(null);
        });
  }

  void consumeReplies() {
    replyName =
        client
            .broker
            .directReplies()
            .register(
                channel.access.vhost(),
                client.worker.loop(),
                reply -> {
                  if (!cancelled && client.output.queuedBytes() < MAX_UNREAD_BYTES) {
                    write(reply, false);
                  }
                });
  }

  /** Returns the routing key with which the default exchange reaches this consumer. */
  String address() {
    return replyName != null ? replyName : requireNonNull(queue).name();
  }

  CompletableFuture<Void> cancel() {
    cancelled = true;
    if (replyName != null) {
      client.broker.directReplies().unregister(replyName);
    }
    if (subscription == null) {
      return completedFuture(null);
    }
    CompletableFuture<Void> ended = subscription.cancel(!session.isOpen());
    releaseUnsent();
    return CompletableFuture.allOf(
        ended, client.worker.topology().awaitAutoDelete(requireNonNull(queue)));
  }

  private void releaseUnsent() {
    unsent.forEach(receipt -> receipt.settle(Outcome.RELEASE, null));
    unsent.clear();
  }

  @Override
  public void onDelivery(QueueClient.Delivery delivery) {
    if (cancelled) {
      // The client has dropped its handler, and could no longer acknowledge the message.
      delivery.receipt().settle(Outcome.RELEASE, null);
      return;
    } else if (!client.output.isOpen()) {
      unsent.add(delivery.receipt());
      return;
    }
    try {
      write(delivery.message(), delivery.redelivered());
      channel.onDelivered(requireNonNull(queue), delivery);
    } catch (RuntimeException e) {
      // The caller is in the middle of a response that has events for other connections too.
      session.connection.onFailure(e);
      delivery.receipt().settle(Outcome.ABANDON, null);
      return;
    }
    if (request.isAuto()) {
      delivery.receipt().settle(Outcome.ACK, channel.work);
    } else {
      session.acks.add(request.tag, request.mode, firstNumber, delivery.receipt(), timeoutMs);
    }
    channel.resume(requireNonNull(subscription));
  }

  private void write(Message message, boolean redelivered) {
    String id = session.acks.nextId(request.tag);
    StompFrame frame =
        new StompFrame("MESSAGE", new LinkedHashMap<>(), message.body())
            .with("subscription", request.id)
            .with("destination", StompDestination.format(message.exchange(), message.routingKey()))
            .with("message-id", id)
            .with("redelivered", redelivered)
            .with("ack", !request.isAuto() && session.login.version().equals("1.2") ? id : null);
    client.output.deliver(StompMessages.addProperties(frame, message).encode());
    channel.counters.add(
        request.isAuto() ? ChannelCounters.Kind.DELIVER_NO_ACK : ChannelCounters.Kind.DELIVER);
  }

  @Override
  public MemoryPool turn() {
    return client.output.turn;
  }

  @Override
  public void onFailure(AmqpException error) {
    session.connection.fail(error);
  }

  @Override
  public void onCancelled() {
    cancelled = true;
    releaseUnsent();
    onQueueDeleted.accept(this);
  }

  @Override
  public void onPermitWanted() {}

  @Override
  public void onPermitEnded() {}

  ConnectionInfo.@Nullable ConsumerInfo describe() {
    return subscription == null
        ? null
        : new ConnectionInfo.ConsumerInfo(
            subscription.id(),
            request.tag,
            address(),
            !request.isAuto(),
            false,
            request.prefetch,
            request.arguments);
  }
}
