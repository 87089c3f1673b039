package io.castellan.server.mqtt;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.relay.Confirm;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Sends new subscriptions their retained messages, a page at a time. Those for QoS 1 and 2 pass
 * through the session's queue, which gives them flow control and redelivery.
 */
final class RetainedReplay {
  private static final int PAGE_BYTES = 1 << 20;
  private static final int PAGE_TOPICS = 8192;

  private record Copy(ClientState state, MqttSubscription subscription) {}

  private final MqttContext context;
  private final MqttDeliveries deliveries;
  private final Deque<MqttSubscription> pending;
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  /** What the current page has put into the queue. */
  private final List<Copy> copies = new ArrayList<>();

  private String after = "";

  private RetainedReplay(
      MqttContext context, MqttDeliveries deliveries, List<MqttSubscription> subscriptions) {
    this.context = context;
    this.deliveries = deliveries;
    this.pending = new ArrayDeque<>(new LinkedHashSet<>(subscriptions));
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
              repeatChanged();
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
          bytes += state.value().length + after.length();
          if (send(state, subscription, page)) {
            copies.add(new Copy(state, subscription));
          }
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

  /**
   * A later message may have reached the queue before the copy, which must not be the last word.
   */
  private void repeatChanged() {
    for (Copy copy : copies) {
      if (context.client().broker.definitions().get(copy.state.key()) instanceof ClientState now
          && !now.equals(copy.state)) {
        send(now, copy.subscription, context.channel().work);
      }
    }
    copies.clear();
  }

  /** Returns whether the message takes the way through the queue. */
  private boolean send(ClientState state, MqttSubscription subscription, Confirm page) {
    Publication message = RetainedMessages.read(state);
    AmqpBroker broker = context.client().broker;
    Queue queue = context.queue(1);
    if (message.expiresAtMs() <= broker.clock().wallClockMs() || !context.client().isOpen()) {
      return false;
    } else if (subscription.qos() == 0 || queue == null || broker.blockedReason() != null) {
      // During an alarm nothing is added to queues, but subscribers must be able to drain them.
      deliveries.sendRetained(message.with(0, true), subscription.id());
      return false;
    }
    Publication copy = message.with(Math.min(message.qos(), subscription.qos()), true);
    context
        .client()
        .worker
        .enqueue(List.of(queue), context.front().mapper.replay(copy, subscription.id()), page);
    return true;
  }
}
