package io.castellan.server.mqtt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.frontend.ChannelCounters;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.ConnectionCounts;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import io.castellan.server.amqp.relay.Relay;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a client the messages of its queues, and settles them.
 *
 * <p>A packet id follows from the message's number in its queue, so a redelivery has the same one
 * on any node. Invariant: PUBREL, after which the client forgets that id, is sent only once the
 * ledger has the delivery, and the ledger keeps it until the queue has removed the message.
 */
final class MqttDeliveries {
  private static final Logger log = LoggerFactory.getLogger(MqttDeliveries.class);
  private static final int MAX_PACKET_ID = 65_535;

  /** A prime, so that steps reach every id, and far from the ids of the next messages. */
  private static final int ID_STEP = 25_013;

  private static final int IN_FLIGHT_BYTES = 200;
  private static final long RETRY_MS = 200;

  private static final class InFlight {
    final long messageId;
    final QueueClient.Receipt receipt;

    /** What the client sends next, or null while the server stores the last step. */
    @Nullable MqttMessageType awaited;

    InFlight(long messageId, QueueClient.Receipt receipt, MqttMessageType awaited) {
      this.messageId = messageId;
      this.receipt = receipt;
      this.awaited = awaited;
    }
  }

  private final MqttContext context;
  private final ClientSocket client;
  private final ClientChannel channel;
  private final int window;
  private final List<Source> sources = new ArrayList<>(1);
  private final Map<Integer, InFlight> inFlight = new LinkedHashMap<>(2);
  private boolean paused;

  MqttDeliveries(MqttContext context) {
    this.context = context;
    client = context.client();
    channel = context.channel();
    int prefetch = context.front().config.prefetch();
    window = Math.min(context.request().receiveMaximum(), prefetch == 0 ? MAX_PACKET_ID : prefetch);
  }

  /** Goes on where the session's last connection has stopped (MQTT-4.4.0-1). */
  CompletableFuture<Void> resume() {
    Queue reliable = context.queue(1);
    Queue other = context.queue(0);
    if (context.session().record().queues().stream()
        .anyMatch(id -> client.broker.definitions().queue(id) == null)) {
      // It went during the claim. The next CONNACK tells the client to subscribe again.
      return failedFuture(ReasonCode.REJECTED.because("a queue of its session was deleted"));
    }
    if (reliable != null) {
      context
          .session()
          .ledger
          .load(Qos2Ledger.Released.class)
          .sorted(Comparator.comparingLong(Qos2Ledger.Released::messageId))
          .forEach(entry -> {
            // The ack precedes the consumer, which therefore does not get the message again.
            Relay relay = client.worker.relay();
            relay.ack(reliable, entry.messageId(), channel.work);
            hold(
                entry.packetId(),
                new InFlight(
                    entry.messageId(),
                    (outcome, confirm) ->
                        relay.ack(reliable, entry.messageId(), requireNonNull(confirm)),
                    MqttMessageType.PUBCOMP));
            release(entry.packetId(), ReasonCode.SUCCESS);
          });
    }
    return CompletableFuture.allOf(
        reliable == null ? completedFuture(null) : consume(reliable, 1),
        other == null ? completedFuture(null) : consume(other, 0));
  }

  ConnectionCounts counts() {
    return channel.client.counts(channel, sources.size());
  }

  boolean isConsuming(int queueQos) {
    return sources.stream().anyMatch(source -> source.qos == queueQos);
  }

  /** Consumes alone, so that a connection that has yet to learn of its takeover gets no share. */
  CompletableFuture<Void> consume(Queue queue, int qos) {
    if (!client.isOpen()) {
      return completedFuture(null);
    } else if (queue.type() == QueueType.STREAM) {
      throw ReasonCode.REJECTED.because(queue + " is a stream");
    }
    channel.access.checkQueue(Right.READ, queue.name());
    Source source = new Source(queue, qos);
    channel.work.expect();
    return client
        .worker
        .relay()
        .consume(
            queue, new QueueClient.Options(qos == 0, window, true, false, FieldTable.EMPTY), source)
        .thenAccept(subscription -> {
          source.subscription = subscription;
          sources.add(source);
          if (!client.isOpen()) {
            close();
          }
        })
        .whenComplete((_, failure) -> channel.work.done(true))
        .exceptionallyCompose(failure ->
            MqttRefusal.is(ReplyCode.ACCESS_REFUSED, failure)
                ? completedFuture(0)
                    .thenComposeAsync(
                        _ -> consume(queue, qos),
                        task ->
                            client.worker.loop().schedule(task, RETRY_MS, TimeUnit.MILLISECONDS))
                : failedFuture(failure));
  }

  void pause() {
    paused = true;
  }

  void unpause() {
    paused = false;
    advance();
  }

  private void advance() {
    for (int i = 0; i < sources.size(); i++) {
      sources.get(i).advance();
    }
  }

  /** Sends a retained message with QoS 0. */
  void sendRetained(Publication message, int subscriptionId) {
    write(message, 0, false, subscriptionId == 0 ? List.of() : List.of(subscriptionId));
  }

  /** Returns false if the packet is too large for the client (MQTT-3.1.2-25). */
  private boolean write(Publication message, int packetId, boolean duplicate, List<Integer> ids) {
    ByteBuf packet =
        MqttPackets.publish(
            message, packetId, duplicate, ids, context.request().isV5(), client.broker.clock());
    if (packet.readableBytes() > context.request().maxPacketBytes()) {
      return false;
    }
    client.output.deliver(packet);
    channel.counters.add(
        message.qos() == 0 ? ChannelCounters.Kind.DELIVER_NO_ACK : ChannelCounters.Kind.DELIVER);
    return true;
  }

  /** Takes a PUBACK, PUBREC or PUBCOMP. */
  void onAck(MqttMessageType type, int packetId, boolean failed) {
    InFlight delivery = inFlight.get(packetId);
    if (delivery == null || delivery.awaited != type) {
      if (type == MqttMessageType.PUBREC
          && !failed
          && (delivery == null || delivery.awaited == MqttMessageType.PUBCOMP)) {
        release(packetId, delivery == null ? ReasonCode.UNKNOWN_PACKET_ID : ReasonCode.SUCCESS);
      }
      return;
    }
    delivery.awaited = null;
    Qos2Ledger.Released entry = new Qos2Ledger.Released(packetId, delivery.messageId);
    if (type == MqttMessageType.PUBREC && !failed) {
      context.save(
          ledger -> ledger.put(entry),
          () -> {
            delivery.awaited = MqttMessageType.PUBCOMP;
            release(packetId, ReasonCode.SUCCESS);
          });
    } else if (type == MqttMessageType.PUBCOMP) {
      channel.work.expect();
      Confirm removed =
          new Confirm(ok -> {
            context.save(ledger -> ledger.delete(entry), () -> {});
            finish(packetId);
            channel.work.done(true);
          });
      delivery.receipt.settle(Outcome.ACK, removed);
      removed.done(true);
    } else {
      delivery.receipt.settle(failed ? Outcome.DISCARD : Outcome.ACK, channel.work);
      finish(packetId);
    }
  }

  private void release(int packetId, ReasonCode reason) {
    context.reply(MqttPackets.ack(MqttMessageType.PUBREL, packetId, reason));
  }

  /**
   * Two messages in flight may have the same id, above all after the queue has changed its leader.
   * With QoS 2 the later one must wait for it. With QoS 1 it takes another, because a client may
   * acknowledge only once it has a whole batch.
   */
  private int packetId(long messageId, int qos) {
    int id = 1 + Math.floorMod(messageId, MAX_PACKET_ID);
    while (qos == 1 && inFlight.size() < window && inFlight.containsKey(id)) {
      id = 1 + (id - 1 + ID_STEP) % MAX_PACKET_ID;
    }
    return id;
  }

  private void hold(int packetId, InFlight delivery) {
    inFlight.put(packetId, delivery);
    client.input.keep(IN_FLIGHT_BYTES, false);
  }

  private void finish(int packetId) {
    inFlight.remove(packetId);
    client.input.keep(-IN_FLIGHT_BYTES, false);
    channel.counters.add(ChannelCounters.Kind.ACK);
    advance();
  }

  /** Stops the deliveries first, so that requeued messages do not come back here. */
  void close() {
    for (Source source : sources) {
      channel.work.expect();
      source.cancel().thenRun(() -> channel.work.done(true));
      source.advance();
    }
    sources.clear();
    // A device's broken link must not use up a quorum queue's delivery limit.
    inFlight.values().forEach(delivery -> delivery.receipt.settle(Outcome.RELEASE, channel.work));
    inFlight.clear();
  }

  ConnectionInfo.ChannelInfo describe(int unconfirmed) {
    return new ConnectionInfo.ChannelInfo(
        0,
        false,
        false,
        window,
        0,
        inFlight.size(),
        unconfirmed,
        0,
        0,
        channel.counters.snapshot(),
        sources.stream()
            .map(source ->
                new ConnectionInfo.ConsumerInfo(
                    source.subscription().id(),
                    "mqtt",
                    source.queue.name(),
                    source.qos > 0,
                    true,
                    window,
                    FieldTable.EMPTY))
            .toList());
  }

  /** The consumer of one of the two queues. */
  private final class Source implements QueueClient.Receiver {
    final Queue queue;
    final int qos;
    QueueClient.@Nullable Subscription subscription;

    /** The deliveries that wait for a packet id or a SUBACK. The consumer's credit bounds them. */
    private final Deque<QueueClient.Delivery> waiting = new ArrayDeque<>(1);

    Source(Queue queue, int qos) {
      this.queue = queue;
      this.qos = qos;
    }

    QueueClient.Subscription subscription() {
      return requireNonNull(subscription);
    }

    /**
     * Invariant: a session's consumer is exclusive until it has given back all that was on its way
     * here. The next connection would otherwise get later messages first.
     */
    CompletableFuture<Void> cancel() {
      if (qos == 0 || !queue.durable()) {
        return subscription().cancel(true);
      }
      subscription().requirePermits(true); // It grants none.
      // The reply follows the last delivery.
      return client
          .worker
          .relay()
          .stats(queue, false)
          .exceptionally(deleted -> null)
          .thenCompose(_ -> subscription().cancel(true));
    }

    @Override
    public void onDelivery(QueueClient.Delivery delivery) {
      waiting.add(delivery);
      advance();
    }

    void advance() {
      try {
        while (!waiting.isEmpty()) {
          if (!client.isOpen()) {
            waiting.remove().receipt().settle(Outcome.RELEASE, channel.work);
          } else if (paused || !client.output.isOpen() || !send(waiting.element())) {
            return;
          } else {
            waiting.remove();
          }
        }
        channel.resume(subscription());
      } catch (RuntimeException e) {
        // It must not reach the shard's session, which has events for other clients too.
        context.onFailure().accept(e);
      }
    }

    /** Returns false if the delivery must wait. */
    private boolean send(QueueClient.Delivery delivery) {
      Publication message = context.front().mapper.toPublication(delivery.message());
      if (message == null) {
        log.warn(
            "Rejected a message whose routing key is not a valid MQTT topic queue={} key={}",
            queue.name(),
            delivery.message().routingKey());
        return settle(delivery, Outcome.DISCARD);
      }
      int replayId = MessageMapper.replayId(delivery.message());
      if (replayId != MessageMapper.LIVE) {
        return send(delivery, message, replayId == 0 ? List.of() : List.of(replayId));
      }
      List<MqttSubscription> matches = subscriptionsFor(delivery.message(), message.topic());
      if (matches == null) {
        return settle(delivery, Outcome.ACK);
      }
      // The exchange of a message whose subscription has ended may have begun with QoS 2.
      int granted = matches.isEmpty() && qos > 0 && delivery.redelivered() ? 2 : qos;
      boolean retain = false;
      List<Integer> ids = new ArrayList<>();
      for (MqttSubscription match : matches) {
        granted = Math.max(granted, match.qos());
        retain |= match.retainAsPublished() && message.retain();
        if (match.id() != 0) {
          ids.add(match.id());
        }
      }
      return send(delivery, message.with(Math.min(granted, message.qos()), retain), ids);
    }

    private boolean send(QueueClient.Delivery delivery, Publication message, List<Integer> ids) {
      long messageId = delivery.receipt().messageId();
      int packetId = packetId(messageId, message.qos());
      boolean acked = message.qos() > 0;
      if (acked && (inFlight.size() >= window || inFlight.containsKey(packetId))) {
        return false;
      } else if (!write(message, packetId, acked && delivery.redelivered(), ids)) {
        return settle(delivery, Outcome.DISCARD);
      }
      channel.onDelivered(queue, delivery);
      if (!acked) {
        return settle(delivery, Outcome.ACK);
      }
      hold(
          packetId,
          new InFlight(
              messageId,
              delivery.receipt(),
              message.qos() == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC));
      return true;
    }

    /**
     * Returns null for a copy that a binding got although its filter does not match; see {@link
     * MqttTopics}.
     */
    private @Nullable List<MqttSubscription> subscriptionsFor(Message copy, String topic) {
      Predicate<MqttSubscription> intended = each -> MessageMapper.isFor(copy, each);
      List<MqttSubscription> matches = context.subscriptions().matching(topic, qos);
      for (MqttSubscription match : matches) {
        if (intended.test(match)) {
          return matches.size() == 1 ? matches : matches.stream().filter(intended).toList();
        }
      }
      if (copy.origin() == null || context.session().record().imported()) {
        return matches.isEmpty() ? context.subscriptions().routing(topic, qos) : matches;
      }
      return context.subscriptions().routing(topic, qos).stream()
              .anyMatch(each -> matches.isEmpty() || intended.test(each))
          ? null
          : matches;
    }

    private boolean settle(QueueClient.Delivery delivery, Outcome outcome) {
      delivery.receipt().settle(outcome, channel.work);
      return true;
    }

    @Override
    public MemoryPool turn() {
      return client.output.turn;
    }

    @Override
    public void onFailure(AmqpException error) {
      context.onFailure().accept(error);
    }

    @Override
    public void onCancelled() {
      context.onFailure().accept(ReasonCode.REJECTED.because(queue + " was deleted"));
    }
  }
}
