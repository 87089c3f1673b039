package io.castellan.server.mqtt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A connection's SUBSCRIBE and UNSUBSCRIBE. One of them runs at a time. */
final class MqttSubscriber {
  private static final Logger log = LoggerFactory.getLogger(MqttSubscriber.class);

  /** How many filters of a packet are changed at once, so that the budget sees the earlier ones. */
  private static final int BATCH = 128;

  /** The code for one filter. */
  private record Result(
      int code, @Nullable MqttRefusal refusal, @Nullable MqttSubscription replay) {}

  private final MqttContext context;
  private final MqttDeliveries deliveries;
  private final ClientSocket client;
  private final RetainedReplay replay;

  MqttSubscriber(MqttContext context, MqttDeliveries deliveries) {
    this.context = context;
    this.deliveries = deliveries;
    this.client = context.client();
    replay = new RetainedReplay(context, deliveries);
  }

  CompletableFuture<Void> subscribe(MqttSubscribeMessage packet) {
    long id =
        MqttPackets.number(
            packet.idAndPropertiesVariableHeader().properties(),
            MqttProperties.SUBSCRIPTION_IDENTIFIER,
            -1);
    if (id == 0) {
      throw ReasonCode.PROTOCOL_ERROR.because("the subscription identifier is 0");
    }
    List<MqttSubscription> wanted =
        packet.payload().topicSubscriptions().stream()
            .map(each ->
                MqttSubscription.of(each, (int) Math.max(0, id), context.request().bridge()))
            .toList();
    Map<Integer, CompletableFuture<?>> queues = new HashMap<>();
    deliveries.pause(); // Many clients drop a message that comes before its SUBACK.
    return forEach(wanted, MqttSubscription::name, each -> subscribe(each, queues))
        .thenCompose(results -> {
          context.reply(
              MqttPackets.subAck(
                  packet.variableHeader().messageId(),
                  results.stream().map(Result::code).toList()));
          check(results);
          deliveries.unpause();
          return replay.add(
              results.stream().flatMap(result -> Stream.ofNullable(result.replay)).toList());
        });
  }

  /** Returns whether retained messages are on their way, and wait for no queue. */
  boolean isReplaying() {
    return replay.isAwaited();
  }

  private CompletableFuture<Result> subscribe(
      MqttSubscription subscription, Map<Integer, CompletableFuture<?>> queues) {
    checkAccess(subscription.filter(), context.session().id.queueName(subscription.qos()));
    List<Binding> old = context.subscriptions().bindings(subscription.name());
    List<Binding> bindings =
        subscription.bindings(
            context.session().id,
            context.front().config.exchange(),
            context.front().topics,
            context.request().hasOptions());
    boolean replays =
        !subscription.isShared()
            && (subscription.retainHandling() == 0
                || (subscription.retainHandling() == 1 && old.isEmpty()));
    // The old bindings go last, so that no message is lost in between (MQTT-3.8.4-4).
    return queues
        .computeIfAbsent(subscription.queueQos(), this::openQueue)
        .thenCompose(_ -> bind(bindings.stream(), true))
        .thenCompose(_ -> bind(old.stream().filter(binding -> !bindings.contains(binding)), false))
        .thenApply(_ -> {
          context.subscriptions().put(subscription, bindings);
          return new Result(subscription.qos(), null, replays ? subscription : null);
        });
  }

  CompletableFuture<Void> unsubscribe(MqttUnsubscribeMessage packet) {
    packet.payload().topics().forEach(MqttSubscription::checkedFilter);
    return forEach(packet.payload().topics(), name -> name, this::unsubscribe)
        .thenAccept(results -> {
          if (context.request().isV5()) {
            context.reply(
                MqttPackets.unsubAck(
                    packet.variableHeader().messageId(),
                    results.stream().map(Result::code).toList()));
            check(results);
          } else {
            check(results); // MQTT 3 cannot say that it has failed.
            context.reply(MqttPackets.unsubAck(packet.variableHeader().messageId(), List.of()));
          }
        });
  }

  /** Needs no permission, so that a client can leave what it may no longer read. */
  private CompletableFuture<Result> unsubscribe(String name) {
    List<Binding> bindings = context.subscriptions().bindings(name);
    return bind(bindings.stream(), false)
        .thenApply(_ -> {
          context.subscriptions().remove(name);
          replay.remove(name);
          return new Result(
              (bindings.isEmpty() ? ReasonCode.NO_SUBSCRIPTION : ReasonCode.SUCCESS).code,
              null,
              null);
        });
  }

  /** Runs a change for each filter. Two with the same name do not overlap. */
  private <T> CompletableFuture<List<Result>> forEach(
      List<T> all, Function<T, String> name, Function<T, CompletableFuture<Result>> change) {
    if (all.isEmpty()) {
      throw ReasonCode.PROTOCOL_ERROR.because("a packet has no topic filter");
    }
    CompletableFuture<List<Result>> done = new CompletableFuture<>();
    nextBatch(all, name, change, new ArrayList<>(), done);
    return done;
  }

  private <T> void nextBatch(
      List<T> all,
      Function<T, String> name,
      Function<T, CompletableFuture<Result>> change,
      List<Result> results,
      CompletableFuture<List<Result>> done) {
    Map<String, CompletableFuture<Result>> batch = new LinkedHashMap<>();
    for (T next : all.subList(results.size(), Math.min(all.size(), results.size() + BATCH))) {
      if (batch.containsKey(name.apply(next))) {
        break;
      }
      batch.put(
          name.apply(next), completedFuture(next).thenCompose(change).exceptionally(this::refused));
    }
    CompletableFuture.allOf(batch.values().toArray(CompletableFuture<?>[]::new))
        .thenRunAsync(
            () -> {
              batch.values().forEach(result -> results.add(result.join()));
              if (results.size() < all.size() && client.isOpen()) {
                nextBatch(all, name, change, results, done);
              } else {
                done.complete(results);
              }
            },
            client.worker.loop());
  }

  private Result refused(Throwable failure) {
    MqttRefusal refusal = MqttRefusal.of(failure);
    return new Result(
        (context.request().isV5() ? refusal.reason : ReasonCode.UNSPECIFIED).code, refusal, null);
  }

  /** As in RabbitMQ, a refusal closes the connection. */
  private void check(List<Result> results) {
    for (Result result : results) {
      if (result.refusal == null) {
        continue;
      } else if (result.refusal.reason != ReasonCode.NOT_AUTHORIZED
          || context.front().config.disconnectOnUnauthorized()) {
        throw result.refusal;
      }
      log.warn(
          "Refused an MQTT subscription name={} reason={}", client.name(), result.refusal.detail);
    }
  }

  private void checkAccess(String filter, String queue) {
    context.channel().access.checkQueue(Right.WRITE, queue);
    context.channel().access.checkQueue(Right.READ, queue);
    context.checkRead(filter);
  }

  /** The permissions have been checked with RabbitMQ's key, which a binding need not have. */
  private CompletableFuture<Void> bind(Stream<Binding> bindings, boolean add) {
    if (!client.isOpen()) {
      throw ReasonCode.UNSPECIFIED.because("the connection has ended");
    }
    VhostAccess server =
        VhostAccess.internal(client.broker.definitions(), context.session().id.vhost());
    return CompletableFuture.allOf(
        bindings
            .map(binding -> client.worker.topology().bind(server, binding, add, client.exclusives))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<?> openQueue(int qos) {
    if (deliveries.isConsuming(qos)) {
      return completedFuture(null);
    }
    MqttSession session = context.session();
    boolean durable = session.isPersistent();
    FieldTable arguments = FieldTable.EMPTY;
    if (durable) {
      boolean quorum = qos > 0 && context.front().config.quorumQueues();
      arguments =
          session
              .withExpiry(arguments)
              .with("x-queue-type", FieldValue.of(quorum ? "quorum" : "classic"));
    }
    return client
        .worker
        .topology()
        .declareQueue(
            context.channel().access,
            new Topology.Declaration(
                session.id.queueName(qos), durable, !durable, false, arguments, qos == 0),
            client.exclusives)
        .thenCompose(declared -> {
          if (durable && !client.isOpen()) {
            // The declaration may have outlasted the session. If not, the fence refuses this.
            client
                .broker
                .catalog()
                .submit(
                    new Change.Fenced(
                        session.id.key(), 0, List.of(declared.queue().key()), List.of()));
          }
          return CompletableFuture.allOf(
              deliveries.consume(declared.queue(), qos),
              durable && client.isOpen() ? session.saveQueues() : completedFuture(null));
        });
  }
}
