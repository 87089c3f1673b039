package io.castellan.server.amqp.connection;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.DirectReplies;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.frontend.ChannelCounters.Kind;
import io.castellan.server.amqp.frontend.ConnectionInfo.ChannelInfo;
import io.castellan.server.amqp.frontend.ConnectionInfo.ConsumerInfo;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.QueueClient;
import io.castellan.server.amqp.relay.QueueClient.Delivery;
import io.castellan.server.amqp.relay.QueueClient.Subscription;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A channel's consumers, gets and acknowledgements. */
final class ChannelConsumers {
  private static final int CONSUMER_BYTES = 1024;

  /** A reply is not stored, so it is dropped if its requester leaves this much unread. */
  private static final int MAX_UNREAD_BYTES = 1 << 30;

  /** A client that leaves this much unread must read it before it can ask for more. */
  private static final int MAX_REQUESTED_BYTES = 4 << 20;

  private final AmqpChannel channel;
  private final AmqpConnection connection;
  private final ChannelDeclarations declarations;
  private final GlobalPrefetch global = new GlobalPrefetch();
  private final UnackedDeliveries unacked;
  private final Map<String, ChannelConsumer> consumers = new LinkedHashMap<>();
  private Outcome whenClosed = Outcome.ABANDON;
  private int prefetch;
  private long lastTag;
  private @Nullable String replyTag;
  private String replyName = "";

  ChannelConsumers(AmqpChannel channel, ChannelDeclarations declarations) {
    this.channel = channel;
    this.connection = channel.connection;
    this.declarations = declarations;
    this.unacked = new UnackedDeliveries(channel, global);
    this.prefetch = connection.broker.config().defaultPrefetch();
  }

  UnackedDeliveries unacked() {
    return unacked;
  }

  void handle(BasicMethod method) {
    if (method instanceof BasicMethod.Ack ack) {
      unacked.settle(ack.deliveryTag(), ack.multiple(), Outcome.ACK);
    } else if (method instanceof BasicMethod.Nack nack) {
      unacked.settle(
          nack.deliveryTag(), nack.multiple(), nack.requeue() ? Outcome.REQUEUE : Outcome.DISCARD);
    } else if (method instanceof BasicMethod.Reject reject) {
      unacked.settle(
          reject.deliveryTag(), false, reject.requeue() ? Outcome.REQUEUE : Outcome.DISCARD);
    } else if ((method instanceof BasicMethod.Get || method instanceof BasicMethod.Consume)
        && !connection.output.isWritable()
        && connection.output.queuedBytes() > MAX_REQUESTED_BYTES) {
      channel.await(
          connection.output.drained(),
          _ -> {
            if (channel.isOpen() && connection.output.isOpen()) {
              handle(method);
            }
          });
    } else if (method instanceof BasicMethod.Get get) {
      get(get);
    } else if (method instanceof BasicMethod.Consume consume) {
      consume(consume);
    } else if (method instanceof BasicMethod.Cancel cancel) {
      cancel(cancel);
    } else if (method instanceof BasicMethod.Qos qos) {
      setQos(qos);
    } else if (method instanceof BasicMethod.Recover recover) {
      recover(recover.requeue());
      channel.send(new BasicMethod.RecoverOk());
    } else if (method instanceof BasicMethod.RecoverAsync recover) {
      recover(recover.requeue());
    } else if (!(method instanceof BasicMethod.CancelOk)) {
      throw AmqpChannel.unexpected();
    }
  }

  private void recover(boolean requeue) {
    if (!requeue) {
      throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "requeue=false");
    }
    unacked.requeueAll(Outcome.REQUEUE);
  }

  private void setQos(BasicMethod.Qos qos) {
    if (qos.prefetchSize() != 0) {
      throw new AmqpException(
          ReplyCode.NOT_IMPLEMENTED, "prefetch_size!=0 (" + qos.prefetchSize() + ")");
    }
    prefetch = qos.global() ? prefetch : qos.prefetchCount();
    // As in RabbitMQ, a limit for each consumer ends the global one.
    int limit = qos.global() ? qos.prefetchCount() : 0;
    if ((limit == 0) != (global.limit() == 0)) {
      consumers.values().stream()
          .filter(consumer -> consumer.queue.type() == QueueType.CLASSIC)
          .forEach(consumer -> consumer.subscription().requirePermits(limit != 0));
    }
    global.setLimit(limit);
    channel.send(new BasicMethod.QosOk());
  }

  private void get(BasicMethod.Get get) {
    Queue queue = declarations.readable(get.queue());
    if (queue.type() == QueueType.QUORUM
        && FieldValue.of(true).equals(queue.arguments().get("x-single-active-consumer"))) {
      throw new AmqpException(
          ReplyCode.RESOURCE_LOCKED,
          "cannot obtain access to locked "
              + queue
              + ". basic.get operations are not supported by <<\"quorum\">> queues with single active consumer");
    }
    channel.await(
        connection.worker.queues(queue).get(queue, connection.output.turn),
        got -> {
          if (got.isEmpty()) {
            channel.counters.add(Kind.GET_EMPTY);
            channel.send(new BasicMethod.GetEmpty());
            return;
          }
          Delivery delivery = got.get();
          if (!connection.output.isOpen()) {
            delivery.receipt().settle(Outcome.RELEASE, channel.isOpen() ? channel.core.work : null);
            return;
          }
          Message message = delivery.message();
          channel.counters.add(get.noAck() ? Kind.GET_NO_ACK : Kind.GET);
          Method getOk =
              new BasicMethod.GetOk(
                  ++lastTag,
                  delivery.redelivered(),
                  message.exchange(),
                  message.shortKey(),
                  delivery.remaining());
          send(getOk, queue, delivery, get.noAck(), false, channel.core.ackTimeoutMs(queue));
        });
  }

  private void send(
      Method method,
      Queue queue,
      Delivery delivery,
      boolean noAck,
      boolean limited,
      long timeoutMs) {
    if (!channel.isOpen()) {
      delivery.receipt().settle(whenClosed, null);
      return;
    }
    try {
      channel.send(method, delivery.message());
      channel.core.onDelivered(queue, delivery);
    } catch (RuntimeException e) {
      // The exception must not reach the session, which is in the middle of a response that has
      // events for other channels too.
      channel.fail(e);
      delivery.receipt().settle(whenClosed, null);
      return;
    }
    if (noAck) {
      // The queue holds every delivery until it is settled, so the channel acks for the client. The
      // message may still be waiting for the socket, and is lost if the connection fails now.
      delivery.receipt().settle(Outcome.ACK, channel.core.work);
    } else {
      unacked.add(lastTag, delivery.receipt(), limited, timeoutMs);
    }
  }

  private void consume(BasicMethod.Consume consume) {
    String tag =
        consume.consumerTag().isEmpty() ? Topology.uniqueName("amq.ctag-") : consume.consumerTag();
    int max = connection.broker.config().consumerMaxPerChannel();
    if (consumers.containsKey(tag) || tag.equals(replyTag)) {
      throw new AmqpException(ReplyCode.NOT_ALLOWED, "attempt to reuse consumer tag '" + tag + "'");
    } else if (consume.queue().equals(DirectReplies.QUEUE)) {
      consumeReplies(consume, tag);
      return;
    } else if (consumers.size() >= max) {
      throw new AmqpException(
          ReplyCode.NOT_ALLOWED, "reached maximum (" + max + ") of consumers per channel");
    }
    Queue queue = declarations.readable(consume.queue());
    Arguments.checkConsumer(queue, consume.arguments());
    if (global.limit() != 0 && queue.type() != QueueType.CLASSIC) {
      throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, queue + " does not support global qos");
    }
    if (FieldValue.of(false).equals(consume.arguments().get(Arguments.COUNT_RETURNS))) {
      whenClosed = Outcome.RELEASE;
    }
    QueueClient.Options options =
        new QueueClient.Options(
            consume.noAck(),
            prefetch,
            // As in RabbitMQ, other types have x-single-active-consumer instead.
            consume.exclusive() && queue.type() == QueueType.CLASSIC,
            global.limit() != 0,
            consume.arguments());
    ChannelConsumer consumer = new ChannelConsumer(tag, queue, options);
    channel.await(
        connection.worker.queues(queue).consume(queue, options, consumer),
        subscription -> {
          consumer.subscription = subscription;
          if (!channel.isOpen()) {
            subscription.cancel(true);
            return;
          }
          consumers.put(tag, consumer);
          connection.client.reserve(consumer.heapBytes(), "consumer");
          channel.reply(consume.noWait(), new BasicMethod.ConsumeOk(tag));
        });
  }

  private void consumeReplies(BasicMethod.Consume consume, String tag) {
    if (replyTag != null || !consume.noAck()) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          replyTag != null ? "reply consumer already set" : "reply consumer cannot acknowledge");
    }
    replyTag = tag;
    replyName =
        connection
            .broker
            .directReplies()
            .register(
                channel.access.vhost(),
                connection.worker.loop(),
                reply -> {
                  if (tag.equals(replyTag) && connection.output.queuedBytes() < MAX_UNREAD_BYTES) {
                    channel.counters.add(Kind.DELIVER_NO_ACK);
                    channel.send(
                        new BasicMethod.Deliver(
                            tag, ++lastTag, false, reply.exchange(), reply.routingKey()),
                        reply);
                  }
                });
    channel.reply(consume.noWait(), new BasicMethod.ConsumeOk(tag));
  }

  /** Returns the name under which this channel gets direct replies. */
  String replyName() {
    if (replyTag == null) {
      throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "fast reply consumer does not exist");
    }
    return replyName;
  }

  private void cancelReplies() {
    connection.broker.directReplies().unregister(replyName);
    replyTag = null;
  }

  private void cancel(BasicMethod.Cancel cancel) {
    String tag = cancel.consumerTag();
    ChannelConsumer consumer = consumers.get(tag);
    if (tag.equals(replyTag)) {
      cancelReplies();
    }
    channel.await(
        consumer == null ? completedFuture(null) : consumer.cancel(),
        _ -> channel.reply(cancel.noWait(), new BasicMethod.CancelOk(tag)));
  }

  /** Cancels first, so that requeued messages do not come back here. */
  void shutDown() {
    cancelReplies();
    for (ChannelConsumer consumer : List.copyOf(consumers.values())) {
      channel.core.work.expect();
      consumer.cancel().thenRun(() -> channel.core.work.done(true));
    }
    unacked.requeueAll(whenClosed);
  }

  ChannelInfo describe(boolean confirms, int unconfirmed, int uncommitted) {
    return new ChannelInfo(
        channel.number,
        confirms,
        unacked.isTransactional(),
        prefetch,
        global.limit(),
        unacked.size(),
        unconfirmed,
        uncommitted,
        unacked.uncommitted(),
        channel.counters.snapshot(),
        consumers.values().stream().map(ChannelConsumer::describe).toList());
  }

  private final class ChannelConsumer implements QueueClient.Receiver {
    private final String tag;
    private final Queue queue;
    private final QueueClient.Options options;
    private final long timeoutMs;
    private @Nullable Subscription subscription;

    ChannelConsumer(String tag, Queue queue, QueueClient.Options options) {
      this.tag = tag;
      this.queue = queue;
      this.options = options;
      FieldValue own = options.arguments().get("x-consumer-timeout");
      Long ownMs = own == null ? null : own.asLong();
      this.timeoutMs = ownMs != null ? ownMs : channel.core.ackTimeoutMs(queue);
    }

    Subscription subscription() {
      return requireNonNull(subscription);
    }

    int heapBytes() {
      return CONSUMER_BYTES + 8 * options.arguments().encodedSize();
    }

    boolean isLimited() {
      return !options.noAck() && queue.type() == QueueType.CLASSIC;
    }

    private boolean remove() {
      boolean removed = consumers.remove(tag, this);
      if (removed) {
        connection.client.state.add(-heapBytes());
        global.remove(subscription());
      }
      return removed;
    }

    CompletableFuture<Void> cancel() {
      remove();
      return CompletableFuture.allOf(
          subscription().cancel(!channel.isOpen()),
          connection.worker.topology().awaitAutoDelete(queue));
    }

    @Override
    public void onDelivery(Delivery delivery) {
      Message message = delivery.message();
      if (isLimited()) {
        global.onDelivery(subscription());
      }
      channel.counters.add(options.noAck() ? Kind.DELIVER_NO_ACK : Kind.DELIVER);
      Method deliver =
          new BasicMethod.Deliver(
              tag, ++lastTag, delivery.redelivered(), message.exchange(), message.shortKey());
      send(deliver, queue, delivery, options.noAck(), isLimited(), timeoutMs);
      channel.core.resume(subscription());
    }

    @Override
    public MemoryPool turn() {
      return connection.output.turn;
    }

    @Override
    public void onFailure(AmqpException error) {
      channel.fail(error, 0, 0);
    }

    @Override
    public void onCancelled() {
      if (remove() && connection.handshake.hasCapability("consumer_cancel_notify")) {
        channel.send(new BasicMethod.Cancel(tag, true));
      }
    }

    @Override
    public void onPermitWanted() {
      if (equals(consumers.get(tag))) {
        global.onPermitWanted(subscription(), isLimited());
      }
    }

    @Override
    public void onPermitEnded() {
      global.onPermitEnded(subscription());
    }

    ConsumerInfo describe() {
      return new ConsumerInfo(
          subscription == null ? 0 : subscription.id(),
          tag,
          queue.name(),
          !options.noAck(),
          options.exclusive(),
          options.prefetch(),
          options.arguments());
    }
  }
}
