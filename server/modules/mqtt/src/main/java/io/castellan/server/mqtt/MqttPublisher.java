package io.castellan.server.mqtt;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ChannelCounters;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection's publishes. They are routed in order, each once its retained copy and its entry in
 * the ledger are stored, and acknowledged in order, each once all of its queues have it.
 */
final class MqttPublisher {
  private static final Logger log = LoggerFactory.getLogger(MqttPublisher.class);
  private static final int ENTRY_BYTES = 128;
  private static final int LOGGED_QUEUES = 5;
  private static final CompletableFuture<Void> READY = completedFuture(null);

  private static final class Ack {
    final int packetId;
    final int qos;
    @Nullable ReasonCode reason;
    boolean repeated;

    Ack(int packetId, int qos) {
      this.packetId = packetId;
      this.qos = qos;
    }
  }

  private final MqttContext context;
  private final ClientSocket client;
  private final ClientChannel channel;
  private final Deque<Ack> acks = new ArrayDeque<>(1);
  private final Map<Integer, Qos2Ledger.Received> received = new HashMap<>();
  private final Map<Long, String> aliases = new HashMap<>();

  /** The publishes of QoS 2 whose PUBREC is on its way. */
  private final Map<Integer, Ack> storing = new HashMap<>();

  /** What runs, in order, once its write has ended. */
  private record Step(CompletableFuture<Void> write, Consumer<@Nullable Throwable> action) {}

  private final Deque<Step> steps = new ArrayDeque<>(0);
  private boolean failed;
  private boolean warnedOfRejection;

  MqttPublisher(MqttContext context) {
    this.context = context;
    client = context.client();
    channel = context.channel();
    if (context.session().isResumed()) {
      context
          .session()
          .ledger
          .load(Qos2Ledger.Received.class)
          .forEach(entry -> received.put(entry.packetId(), entry));
      client.state.add((long) ENTRY_BYTES * received.size());
    }
  }

  int unconfirmed() {
    return acks.size();
  }

  void publish(MqttFixedHeader flags, MqttPublishVariableHeader header, byte[] payload) {
    if (header.properties().getProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER) != null) {
      throw ReasonCode.PROTOCOL_ERROR.because("a PUBLISH has a subscription identifier");
    }
    Publication message =
        Publication.of(
            topic(header),
            payload,
            flags.qosLevel().value(),
            flags.isRetain(),
            header.properties(),
            client.broker.clock().wallClockMs());
    Ack ack = new Ack(header.packetId(), message.qos());
    if (ack.qos == 2 && storing.putIfAbsent(ack.packetId, ack) != null) {
      requireNonNull(storing.get(ack.packetId)).repeated = true;
      return;
    } else if (ack.qos > 0) {
      acks.add(ack);
      client.input.countStoring(ENTRY_BYTES);
    }
    try {
      accept(message, ack);
    } catch (AmqpException refusal) {
      after(READY, _ -> refuse(ack, refusal));
    }
  }

  private String topic(MqttPublishVariableHeader header) {
    String topic = header.topicName();
    long alias = MqttPackets.number(header.properties(), MqttProperties.TOPIC_ALIAS, -1);
    if (alias < 0) {
      return topic;
    } else if (alias == 0 || alias > context.front().config.topicAliasMaximum()) {
      throw ReasonCode.BAD_ALIAS.because("the topic alias " + alias + " is out of range");
    }
    String known = aliases.get(alias);
    if (!topic.isEmpty()) {
      client.reserve(
          2 * topic.length() + (known == null ? ENTRY_BYTES : -2 * known.length()), "topic alias");
      aliases.put(alias, topic);
      return topic;
    } else if (known == null) {
      throw ReasonCode.PROTOCOL_ERROR.because("the topic alias " + alias + " is unknown");
    }
    return known;
  }

  private void accept(Publication publication, Ack ack) {
    MqttSession session = context.session();
    int hash =
        ack.qos == 2
            ? 31 * publication.topic().hashCode() + Arrays.hashCode(publication.payload())
            : 0;
    Qos2Ledger.Received known = ack.qos == 2 ? received.get(ack.packetId) : null;
    Qos2Ledger.Received repeated = known != null && known.hash() == hash ? known : null;
    if (repeated != null && repeated.stored()) {
      finish(ack, ReasonCode.SUCCESS);
      return;
    }
    long publishId =
        repeated != null
            ? repeated.publishId()
            : ack.qos == 2 && session.isPersistent() ? MqttSession.newToken() : 0;
    Message message =
        context.front().mapper.published(publication, session.id.clientId(), publishId);
    ExchangeRouter.Table table = channel.target(message.exchange(), message.routingKey());
    boolean writes = false;
    if (repeated == null) {
      if (ack.qos == 2) {
        client.reserve(known == null ? ENTRY_BYTES : 0, "QoS 2 message");
        Qos2Ledger.Received entry = new Qos2Ledger.Received(ack.packetId, publishId, hash, false);
        received.put(ack.packetId, entry);
        writes = session.isPersistent();
        if (writes) {
          session.ledger.put(entry);
        }
      }
      writes |= context.front().retained.update(session.id.vhost(), publication, session.writer);
    }
    int bytes = ENTRY_BYTES + message.size();
    client.input.countStoring(bytes);
    after(
        writes ? session.writer.commit(ack.qos == 0) : READY,
        failure -> {
          if (failure != null) {
            refuse(ack, failure);
          } else if (!failed) { // The client will repeat the failed one, which must stay first.
            route(table, message, publication.topic(), ack);
          }
          client.input.countStoring(-bytes);
        });
  }

  /** Completes once the earlier publishes have been routed. */
  CompletableFuture<Void> whenRouted() {
    CompletableFuture<Void> routed = new CompletableFuture<>();
    after(READY, _ -> routed.complete(null));
    return routed;
  }

  private void after(CompletableFuture<Void> write, Consumer<@Nullable Throwable> action) {
    if (steps.isEmpty() && write.isDone()) {
      action.accept(null);
      return;
    }
    channel.work.expect();
    steps.add(new Step(write, action));
    write.whenComplete((_, failure) -> runSteps());
  }

  private void runSteps() {
    while (!steps.isEmpty() && steps.element().write.isDone()) {
      Step step = steps.remove();
      step.write.whenComplete((_, failure) -> step.action.accept(failure));
      channel.work.done(true);
    }
  }

  private void route(ExchangeRouter.Table table, Message published, String topic, Ack ack) {
    try {
      Message message = client.broker.intercept(published);
      List<ExchangeRouter.Share> shares = new ArrayList<>();
      List<Queue> queues = client.broker.router().route(table, message, shares);
      for (int qos = 0; qos <= 1 && context.request().hasOptions(); qos++) {
        if (context.subscriptions().skipsOwn(topic, qos)) {
          queues.remove(context.queue(qos));
        }
      }
      // A stream's refusal must come before any copy, and must not pass for a queue's.
      queues.forEach(queue -> client.broker.bridge().check(channel.access, Right.WRITE, queue));
      shares.forEach(
          share -> client.broker.bridge().check(channel.access, Right.WRITE, share.queue()));
      store(new ClientChannel.Routed(queues, message), shares, ack);
    } catch (RuntimeException e) {
      refuse(ack, e);
    }
  }

  private void store(ClientChannel.Routed routed, List<ExchangeRouter.Share> shares, Ack ack) {
    boolean unroutable = routed.queues().isEmpty() && shares.isEmpty();
    if (unroutable) {
      channel.counters.add(ChannelCounters.Kind.DROP_UNROUTABLE);
    }
    ReasonCode success = unroutable && ack.qos < 2 ? ReasonCode.NO_SUBSCRIBERS : ReasonCode.SUCCESS;
    int bytes = (int) Math.min(Integer.MAX_VALUE, (long) shares.size() * routed.heapBytes());
    client.input.countStoring(bytes);
    String key = routed.message().routingKey();
    List<Queue> queues = routed.queues();
    Confirm confirm =
        channel.beginStore(
            routed,
            false,
            ack.qos > 0,
            ok -> {
              client.input.countStoring(-bytes);
              if (!ok && !warnedOfRejection && client.isOpen()) {
                warnedOfRejection = true;
                log.warn(
                    "A queue rejected an MQTT publish, for example because it is full or the message is too large. This is logged once for a connection clientId={} key={} queues={}",
                    context.session().id.clientId(),
                    key,
                    Stream.concat(queues.stream(), shares.stream().map(ExchangeRouter.Share::queue))
                        .limit(LOGGED_QUEUES)
                        .map(Queue::name)
                        .toList());
              }
              finish(ack, ok ? success : ReasonCode.REJECTED);
            });
    for (ExchangeRouter.Share share : shares) {
      client.worker.enqueue(
          List.of(share.queue()), MessageMapper.forShare(routed.message(), share.group()), confirm);
    }
    confirm.done(true);
  }

  private void refuse(Ack ack, Throwable failure) {
    MqttRefusal refusal = MqttRefusal.of(failure);
    boolean v5 = context.request().isV5();
    boolean staysOpen =
        refusal.reason == ReasonCode.NOT_AUTHORIZED
            ? !context.front().config.disconnectOnUnauthorized()
            : refusal.reason == ReasonCode.QUOTA_EXCEEDED && v5 && ack.qos > 0;
    if (staysOpen) {
      log.warn("Refused an MQTT publish name={} reason={}", client.name(), refusal.detail);
      // MQTT 3 can only acknowledge or close (3.3.5 of its standard).
      finish(ack, v5 ? refusal.reason : ReasonCode.SUCCESS);
    } else {
      failed = true;
      context.onFailure().accept(refusal);
    }
  }

  private void finish(Ack finished, ReasonCode outcome) {
    finished.reason = outcome;
    Qos2Ledger.Received entry = finished.qos == 2 ? received.get(finished.packetId) : null;
    if (entry != null && !outcome.isFailure()) {
      received.put(
          entry.packetId(),
          new Qos2Ledger.Received(entry.packetId(), entry.publishId(), entry.hash(), true));
    } else if (entry != null && context.request().isV5() && client.isOpen()) {
      // MQTT-4.3.3-9. A client that gets no PUBREC repeats the message, which some queues may have.
      forget(entry, () -> {});
    }
    while (!acks.isEmpty() && acks.element().reason != null) {
      client.input.countStoring(-ENTRY_BYTES);
      send(acks.remove());
    }
  }

  private void send(Ack ack) {
    ReasonCode reason = requireNonNull(ack.reason);
    if (ack.qos == 2) {
      storing.remove(ack.packetId);
    }
    if (!reason.isFailure()) {
      channel.counters.add(ChannelCounters.Kind.CONFIRM);
    }
    if (reason.isFailure() && !context.request().isV5()) {
      // MQTT 3 has no negative acknowledgement, and repeats a message only after a reconnect.
      failed = true;
      context.onFailure().accept(reason.because("a queue or stream has rejected its message"));
    } else {
      context.reply(
          MqttPackets.ack(
              ack.qos == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC,
              ack.packetId,
              reason));
      if (ack.repeated) {
        context.reply(MqttPackets.ack(MqttMessageType.PUBREC, ack.packetId, reason));
      }
    }
  }

  /** Takes a PUBREL. After the PUBCOMP, the client may use the id for another message. */
  void release(int packetId) {
    Qos2Ledger.Received entry = received.get(packetId);
    client.input.countStoring(ENTRY_BYTES);
    // As in Mosquitto, an unknown id succeeds: its first PUBCOMP was lost.
    forget(
        requireNonNullElse(entry, new Qos2Ledger.Received(packetId, 0, 0, true)),
        () -> {
          client.input.countStoring(-ENTRY_BYTES);
          context.reply(MqttPackets.ack(MqttMessageType.PUBCOMP, packetId, ReasonCode.SUCCESS));
        });
  }

  private void forget(Qos2Ledger.Received entry, Runnable then) {
    if (received.remove(entry.packetId()) != null) {
      client.state.add(-ENTRY_BYTES);
    }
    context.save(ledger -> ledger.delete(entry), then);
  }

  /** Notes which messages their queues have, since those remember a publish id only for a while. */
  void close() {
    if (context.session().isPersistent()) {
      received.values().stream()
          .filter(Qos2Ledger.Received::stored)
          .forEach(context.session().ledger::put);
    }
  }
}
