package io.castellan.server.mqtt;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.relay.Confirm;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Sends new subscriptions their retained messages, a page at a time. Those for QoS 1 and 2 pass
 * through the session's queue, which gives them flow control and redelivery.
 */
final class RetainedReplay {
  private static final int PAGE_BYTES = 1 << 20;
  private static final int PAGE_TOPICS = 8192;

  private final MqttContext context;
  private final MqttDeliveries deliveries;
  private final Deque<MqttSubscription> pending;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private String after = "";

  private RetainedReplay(
      MqttContext context, MqttDeliveries deliveries, List<MqttSubscription> subscriptions) {
    this.context = context;
    this.deliveries = deliveries;
    this.pending = new ArrayDeque<>(subscriptions);
  }

  static CompletableFuture<Void> start(
      MqttContext context, MqttDeliveries deliveries, List<MqttSubscription> subscriptions) {
    RetainedReplay replay = new RetainedReplay(context, deliveries, subscriptions);
    replay.nextPage();
    return replay.done;
  }

  private void nextPage() {
    ClientSocket client = context.client();
    if (!client.isOpen()) {
      done.complete(null);
      return;
    }
    Confirm page =
        new Confirm(
            ok -> {
              if (pending.isEmpty()) {
                done.complete(null);
              } else {
                client.output.drained().thenRunAsync(this::nextPage, client.worker.loop());
              }
            });
    try {
      fill(page);
      page.done(true);
    } catch (RuntimeException e) {
      done.completeExceptionally(e);
    }
  }

  private void fill(Confirm page) {
    long bytes = 0;
    for (int visits = 0; !pending.isEmpty(); pending.remove(), after = "") {
      MqttSubscription subscription = pending.element();
      for (var states =
              context
                  .front()
                  .retained
                  .candidates(context.session().id.vhost(), subscription.filter(), after);
          states.hasNext(); ) {
        if (++visits > PAGE_TOPICS
            || bytes >= PAGE_BYTES
            || !context.client().output.isWritable()) {
          return;
        }
        ClientState state = states.next();
        after = state.name();
        if (MqttTopics.matches(subscription.filter(), after) && mayRead(after)) {
          Publication message = RetainedMessages.read(state);
          bytes += message.size();
          send(message.with(Math.min(message.qos(), subscription.qos()), true), subscription, page);
        }
      }
    }
  }

  private boolean mayRead(String topic) {
    try {
      context.checkRead(topic);
      return true;
    } catch (AmqpException refused) {
      return false;
    }
  }

  private void send(Publication message, MqttSubscription subscription, Confirm page) {
    if (message.expiresAtMs() <= context.client().broker.clock().wallClockMs()) {
      return;
    }
    Queue queue = context.queue(1);
    if (subscription.qos() == 0) {
      deliveries.sendRetained(message, subscription.id());
    } else if (queue != null) {
      context
          .client()
          .worker
          .enqueue(List.of(queue), context.front().mapper.replay(message, subscription.id()), page);
    }
  }
}
