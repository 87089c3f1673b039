package io.castellan.server.mqtt;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.relay.Confirm;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends new subscriptions their retained messages, a page at a time. Those for QoS 1 and 2 pass
 * through the session's queue, which gives them flow control and redelivery.
 *
 * <p>Each subscriber gets copies, so a page is read only once the node has memory for it.
 */
final class RetainedReplay {
  private static final int PAGE_BYTES = 256 * 1024;
  private static final int PAGE_TOPICS = 8192;
  private static final int MESSAGE_OVERHEAD = 256;

  /** What a page may have beyond its lease, so that a small one never waits for large ones. */
  private static final int FREE_BYTES = 4096;

  private final MqttContext context;
  private final ClientSocket client;
  private final MqttDeliveries deliveries;
  private final Deque<MqttSubscription> pending;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private String after = "";
  private boolean storing;

  RetainedReplay(
      MqttContext context, MqttDeliveries deliveries, List<MqttSubscription> subscriptions) {
    this.context = context;
    this.client = context.client();
    this.deliveries = deliveries;
    this.pending = new ArrayDeque<>(new LinkedHashSet<>(subscriptions));
  }

  CompletableFuture<Void> start() {
    guarded(this::nextPage);
    return done;
  }

  /** Returns whether a page waits for the session's queue, not for memory or the client. */
  boolean isStoring() {
    return storing;
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      done.completeExceptionally(e);
    }
  }

  private void whenDrained(Runnable step) {
    client.output.drained().thenRunAsync(() -> guarded(step), client.worker.loop());
  }

  private void nextPage() {
    if (pending.isEmpty() || !client.isOpen()) {
      done.complete(null);
      return;
    }
    MqttSubscription subscription = pending.element();
    String filter = subscription.filter();
    var table = context.front().retained.candidates(context.session().id.vhost(), filter);
    var next = table.higherEntry(after);
    List<String> topics = new ArrayList<>();
    long bytes = 0;
    for (int visits = 0; visits < PAGE_TOPICS && bytes < PAGE_BYTES && next != null; visits++) {
      after = next.getKey();
      if (MqttTopics.matches(filter, after) && mayRead(after)) {
        bytes += sizeOf(next.getValue());
        topics.add(after);
      }
      String from = MqttTopics.skip(filter, after);
      next = from.equals(after) ? table.higherEntry(after) : table.ceilingEntry(from);
    }
    if (next == null) {
      pending.remove();
      after = "";
    }
    new Page(subscription, topics, false).send(null, 0);
  }

  private static long sizeOf(ClientState state) {
    return (long) MESSAGE_OVERHEAD + state.name().length() + state.value().length;
  }

  private boolean mayRead(String topic) {
    try {
      context.checkRead(topic);
      return true;
    } catch (AmqpException refused) {
      return false;
    }
  }

  private @Nullable ClientState current(String topic) {
    return client
        .broker
        .definitions()
        .table(context.session().id.vhost(), RetainedMessages.TABLE)
        .get(topic);
  }

  /** Some topics of one subscription. Their messages may change while it waits. */
  private final class Page {
    private final MqttSubscription subscription;
    private final List<String> topics;
    private final boolean repeat;
    private MemoryPool.@Nullable Lease lease;

    Page(MqttSubscription subscription, List<String> topics, boolean repeat) {
      this.subscription = subscription;
      this.topics = topics;
      this.repeat = repeat;
    }

    /** Sends the messages if what it has leased is enough for them, and else asks again. */
    void send(@Nullable MemoryPool leased, long leasedBytes) {
      List<ClientState> states =
          client.isOpen()
              ? topics.stream().flatMap(topic -> Stream.ofNullable(current(topic))).toList()
              : List.of();
      long bytes = states.stream().mapToLong(RetainedReplay::sizeOf).sum();
      // During an alarm nothing is added to queues, but subscribers must be able to drain them.
      Queue queue =
          subscription.qos() == 0 || client.broker.blockedReason() != null
              ? null
              : context.queue(1);
      MemoryPool pool =
          queue == null ? client.broker.memory().deliveries : client.broker.memory().arrivals;
      if (bytes > FREE_BYTES + (pool.equals(leased) ? leasedBytes : 0)) {
        release();
        // A client that does not read ties up no further memory.
        whenDrained(
            () -> {
              lease = pool.lease(bytes);
              lease.then(client.worker.loop(), () -> guarded(() -> send(pool, bytes)));
            });
        return;
      }
      storing = true;
      Confirm stored = new Confirm(ok -> finish(queue == null || repeat ? List.of() : states));
      guarded(() -> states.forEach(state -> deliver(RetainedMessages.read(state), queue, stored)));
      stored.done(true);
    }

    private void deliver(Publication message, @Nullable Queue queue, Confirm stored) {
      if (message.expiresAtMs() <= client.broker.clock().wallClockMs()) {
        return;
      } else if (queue == null) {
        deliveries.sendRetained(message.with(0, true), subscription.id());
        return;
      }
      Publication copy = message.with(Math.min(message.qos(), subscription.qos()), true);
      client.worker.enqueue(
          List.of(queue), context.front().mapper.replay(copy, subscription.id()), stored);
    }

    /**
     * A later message may have reached the queue before a copy, which must not be the last word.
     */
    private void finish(List<ClientState> queued) {
      storing = false;
      release();
      List<String> changed =
          queued.stream()
              .filter(state -> !state.equals(current(state.name())))
              .map(ClientState::name)
              .toList();
      if (!changed.isEmpty()) {
        new Page(subscription, changed, true).send(null, 0);
      } else if (pending.isEmpty()) {
        done.complete(null);
      } else {
        whenDrained(RetainedReplay.this::nextPage);
      }
    }

    private void release() {
      if (lease != null) {
        lease.close();
      }
    }
  }
}
