package io.castellan.server.amqp.broker;

import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.castellan.server.amqp.shard.Forwarding;
import io.castellan.server.amqp.shard.Forwarding.Result;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Republishes what queues forward, and knows which targets are stalled. It belongs to a worker's
 * loop.
 */
final class DeadLetterRouter {
  /**
   * A queue with {@code reject-publish-dlx} makes a dead letter of every offer that it refuses. So
   * it gets the same message again only after this long, as in RabbitMQ.
   */
  private static final long OVERFLOW_RETRY_MS = 180_000;

  /** What stalls as a whole: a shard, or a stream. */
  private record Target(ShardId shard, long stream) {
    static Target of(Queue queue) {
      return new Target(queue.shard(), queue.type() == QueueType.STREAM ? queue.id() : 0);
    }
  }

  private final AmqpBroker broker;
  private final BrokerWorker worker;

  /** When each dead letter was sent that its target has not confirmed. Targets confirm in order. */
  private final Map<Target, Deque<Long>> unconfirmed = new HashMap<>();

  DeadLetterRouter(AmqpBroker broker, BrokerWorker worker) {
    this.broker = broker;
    this.worker = worker;
  }

  void forward(Forwarding deadLetter, Consumer<Result> whenDone) {
    Queue from = deadLetter.from();
    Message message = deadLetter.message();
    DeathReason death = deadLetter.death();
    if (deadLetter.orphan() && from.type() != QueueType.DELAY) {
      send(deadLetter, message, List.of(from), whenDone);
      return;
    }
    String exchange =
        death == null ? from.delayExchange() : deadLetter.settings().deadLetterExchange();
    ExchangeRouter.Table table =
        exchange == null ? null : broker.router().table(from.vhost(), exchange);
    if (table == null) {
      whenDone.accept(exchange == null ? Result.STORED : Result.UNROUTABLE);
      return;
    }
    message =
        death == null
            // As in RabbitMQ's plug-in, the negated delay keeps it from waiting again.
            ? message
                .afterDelay()
                .withOwnTtl()
                .withHeader("x-delay", FieldValue.of(-ExchangeRouter.delayMs(message)))
            : death.deadLetter(
                message,
                from.name(),
                table.exchange().name(),
                deadLetter.settings().deadLetterKey(),
                broker.clock().wallClockMs());
    List<Queue> queues = broker.router().route(table, message);
    if (death != null) {
      // As in RabbitMQ, a dead letter returns to a queue only if a consumer has rejected it since.
      Set<String> cycle = DeathReason.cycle(message);
      queues.removeIf(queue -> cycle.contains(queue.name()));
    }
    send(deadLetter, message, queues, whenDone);
  }

  private void send(
      Forwarding deadLetter, Message message, List<Queue> routed, Consumer<Result> whenDone) {
    List<Queue> queues = routed.stream().filter(broker.bridge()::acceptsForwarded).toList();
    long nowMs = broker.clock().monotonicMs();
    Map<Target, List<Queue>> targets = new HashMap<>();
    boolean postponed = false;
    for (Queue queue : queues) {
      long dueMs = deadLetter.nextOfferMs().getOrDefault(queue.id(), nowMs);
      if (dueMs == Forwarding.STORED_THERE) {
        continue;
      }
      if (dueMs > nowMs && isRetried(deadLetter)) {
        postponed = true;
      } else {
        targets.computeIfAbsent(Target.of(queue), first -> new ArrayList<>()).add(queue);
      }
    }
    if (deadLetter.deferring().get()
        || targets.keySet().stream().anyMatch(target -> isStalled(target, nowMs))) {
      deadLetter.deferring().set(true);
      whenDone.accept(Result.DEFERRED);
      return;
    } else if (queues.isEmpty()) {
      whenDone.accept(Result.UNROUTABLE);
      return;
    }
    Confirm all = new Confirm(ok -> whenDone.accept(ok ? Result.STORED : Result.REFUSED));
    for (List<Queue> together : targets.values()) {
      if (deadLetter.settings().deadLettersAtLeastOnce()) {
        // A refusal does not name its queue, and only that queue must get the dead letter again.
        together.forEach(queue -> enqueue(List.of(queue), message, deadLetter, nowMs, all));
      } else {
        enqueue(together, message, deadLetter, nowMs, all);
      }
    }
    all.done(!postponed);
  }

  private static boolean isRetried(Forwarding deadLetter) {
    return deadLetter.orphan() || deadLetter.settings().deadLettersAtLeastOnce();
  }

  private boolean forwardsRefused(Queue queue) {
    QueueSettings settings = QueueSettings.of(broker.definitions(), queue);
    return settings.overflow() == QueueSettings.Overflow.REJECT_PUBLISH_DLX
        && settings.deadLetterExchange() != null;
  }

  private boolean isStalled(Target target, long nowMs) {
    Deque<Long> sentMs = unconfirmed.get(target);
    return sentMs != null && nowMs - sentMs.getFirst() >= Forwarding.STALL_MS;
  }

  private void enqueue(
      List<Queue> queues, Message message, Forwarding deadLetter, long nowMs, Confirm all) {
    Target target = Target.of(queues.get(0));
    Deque<Long> sentMs = unconfirmed.computeIfAbsent(target, first -> new ArrayDeque<>());
    sentMs.add(nowMs);
    all.expect();
    Confirm confirm =
        new Confirm(ok -> {
          sentMs.remove();
          if (sentMs.isEmpty()) {
            unconfirmed.remove(target);
          }
          for (Queue queue : queues) {
            if (ok) {
              deadLetter.nextOfferMs().put(queue.id(), Forwarding.STORED_THERE);
            } else if (isRetried(deadLetter) && forwardsRefused(queue)) {
              deadLetter.nextOfferMs().put(queue.id(), nowMs + OVERFLOW_RETRY_MS);
            }
          }
          all.done(ok);
        });
    worker.enqueue(queues, message, confirm);
    confirm.done(true);
  }
}
