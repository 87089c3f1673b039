package io.castellan.server.mqtt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.config.RetryBackoff;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends new subscriptions their retained messages, a page at a time. Those for QoS 1 and 2 pass
 * through the session's queue, which gives them flow control and redelivery.
 *
 * <p>Each subscriber gets copies, so a page is read only once the node has memory for it. A queue
 * with a length limit is filled only halfway, which leaves room for live messages. The replay then
 * goes on beside the client's later packets, since the client may acknowledge only after those.
 */
final class RetainedReplay {
  private static final int PAGE_BYTES = 256 * 1024;
  private static final int PAGE_TOPICS = 8192;
  private static final int MESSAGE_OVERHEAD = 256;

  /** What a page may have beyond its lease, so that a small one never waits for large ones. */
  private static final int FREE_BYTES = 4096;

  private static final RetryBackoff WHILE_FULL = new RetryBackoff(5, 1000);

  /** A subscription, and the last topic that has been read for it. */
  private static final class Cursor {
    final MqttSubscription subscription;
    String after = "";

    Cursor(MqttSubscription subscription) {
      this.subscription = subscription;
    }
  }

  private final MqttContext context;
  private final ClientSocket client;
  private final MqttDeliveries deliveries;
  private final Map<String, Cursor> pending = new LinkedHashMap<>(2);

  /** What the client's later packets wait for. */
  private CompletableFuture<Void> awaited = completedFuture(null);

  private int pauses;
  private boolean running;
  private boolean storing;

  RetainedReplay(MqttContext context, MqttDeliveries deliveries) {
    this.context = context;
    this.client = context.client();
    this.deliveries = deliveries;
  }

  /** Completes once the messages are on their way, or the rest must wait for room in the queue. */
  CompletableFuture<Void> add(List<MqttSubscription> subscriptions) {
    subscriptions.forEach(each -> pending.put(each.name(), new Cursor(each)));
    if (!running) {
      running = true;
      awaited = new CompletableFuture<>();
      guarded(this::nextPage);
    }
    return awaited;
  }

  void remove(String name) {
    pending.remove(name);
  }

  /** Returns whether later packets wait for memory or the client, not for the session's queue. */
  boolean isAwaited() {
    return !awaited.isDone() && !storing;
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void fail(Throwable failure) {
    if (!awaited.completeExceptionally(failure)) {
      context.onFailure().accept(failure);
    }
  }

  private void whenDrained(Runnable step) {
    client.output.drained().thenRunAsync(() -> guarded(step), client.worker.loop());
  }

  private void nextPage() {
    Queue queue = context.queue(1);
    QueueSettings limits =
        queue == null
            ? QueueSettings.DEFAULT
            : QueueSettings.of(client.broker.definitions(), queue);
    if (queue == null || Math.min(limits.maxLength(), limits.maxBytes()) == QueueSettings.NONE) {
      readPage(limits, QueueStats.EMPTY);
      return;
    }
    storing = true;
    client
        .worker
        .relay()
        .stats(queue, false)
        .whenComplete((stats, failure) -> {
          storing = false;
          if (failure == null) {
            guarded(() -> readPage(limits, stats));
          } else {
            fail(failure);
          }
        });
  }

  private void readPage(QueueSettings limits, QueueStats queued) {
    if (pending.isEmpty() || !client.isOpen()) {
      stop();
      return;
    }
    Cursor cursor = pending.values().iterator().next();
    String filter = cursor.subscription.filter();
    var table = context.front().retained.candidates(context.session().id.vhost(), filter);
    var next = table.higherEntry(cursor.after);
    List<String> topics = new ArrayList<>();
    long bytes = 0;
    boolean full = false;
    for (int visits = 0; visits < PAGE_TOPICS && bytes < PAGE_BYTES && next != null; visits++) {
      String topic = next.getKey();
      if (MqttTopics.matches(filter, topic) && mayRead(topic)) {
        bytes += sizeOf(next.getValue());
        long ahead = queued.ready() + topics.size();
        full =
            cursor.subscription.qos() > 0
                && ahead > 0
                && (ahead >= limits.maxLength() / 2
                    || queued.readyBytes() + bytes > limits.maxBytes() / 2);
        if (full) {
          break;
        }
        topics.add(topic);
      }
      cursor.after = topic;
      String from = MqttTopics.skip(filter, topic);
      next = from.equals(topic) ? table.higherEntry(topic) : table.ceilingEntry(from);
    }
    if (next == null) {
      pending.remove(cursor.subscription.name());
    }
    if (full && topics.isEmpty()) {
      long pauseMs = WHILE_FULL.delayMs(++pauses);
      client.worker.loop().schedule(() -> guarded(this::nextPage), pauseMs, TimeUnit.MILLISECONDS);
      awaited.complete(null);
    } else {
      pauses = 0;
      new Page(cursor.subscription, topics, false).send(null, 0);
    }
  }

  private void stop() {
    running = false;
    awaited.complete(null);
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
        whenDrained(() -> {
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
        stop();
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
