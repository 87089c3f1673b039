package io.castellan.server.amqp.broker;

import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.castellan.server.amqp.shard.Forwarding;
import io.castellan.server.amqp.shard.Forwarding.Result;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Republishes what queues forward, and knows which targets are stalled. It belongs to a worker's
 * loop.
 */
final class DeadLetterRouter {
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
    Map<Target, List<Queue>> targets =
        queues.stream()
            .filter(queue -> !deadLetter.storedIn().contains(queue.id()))
            .collect(Collectors.groupingBy(Target::of));
    long nowMs = broker.clock().monotonicMs();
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
        together.forEach(
            queue -> enqueue(List.of(queue), message, deadLetter.storedIn(), nowMs, all));
      } else {
        enqueue(together, message, deadLetter.storedIn(), nowMs, all);
      }
    }
    all.done(true);
  }

  private boolean isStalled(Target target, long nowMs) {
    Deque<Long> sentMs = unconfirmed.get(target);
    return sentMs != null && nowMs - sentMs.getFirst() >= Forwarding.STALL_MS;
  }

  private void enqueue(
      List<Queue> queues, Message message, Set<Long> storedIn, long nowMs, Confirm all) {
    Target target = Target.of(queues.get(0));
    Deque<Long> sentMs = unconfirmed.computeIfAbsent(target, first -> new ArrayDeque<>());
    sentMs.add(nowMs);
    all.expect();
    Confirm confirm =
        new Confirm(
            ok -> {
              sentMs.remove();
              if (sentMs.isEmpty()) {
                unconfirmed.remove(target);
              }
              if (ok) {
                queues.forEach(queue -> storedIn.add(queue.id()));
              }
              all.done(ok);
            });
    worker.enqueue(queues, message, confirm);
    confirm.done(true);
  }
}
