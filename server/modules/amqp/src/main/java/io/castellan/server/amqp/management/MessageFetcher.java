package io.castellan.server.amqp.management;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient.Delivery;
import io.castellan.server.amqp.relay.QueueClient.Receipt;
import io.castellan.server.lane.Clock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Takes messages from a queue for a thread that may block. Closing it requeues the unsettled. */
final class MessageFetcher implements AutoCloseable {
  /** After this long it takes no more, so that its request ends before a client gives up. */
  private static final long TIME_LIMIT_MS = 20_000;

  private final BrokerWorker worker;
  private final Queue queue;
  private final Clock clock;
  private final long deadlineMs;

  // These belong to the worker's loop.
  private final Set<Receipt> held = new LinkedHashSet<>();
  private boolean closed;

  MessageFetcher(AmqpBroker broker, Queue queue) {
    this.worker = BlockingWait.result(broker.call(CompletableFuture::completedFuture));
    this.queue = queue;
    this.clock = broker.clock();
    deadlineMs = clock.monotonicMs() + TIME_LIMIT_MS;
  }

  /** Runs an action on the loop to which the deliveries belong. */
  <T> CompletableFuture<T> call(Function<BrokerWorker, CompletableFuture<T>> action) {
    return completedFuture(worker).thenComposeAsync(action, worker.loop());
  }

  /** Returns the next message, or null if there is none or the time is over. */
  @Nullable Delivery next() {
    if (clock.monotonicMs() > deadlineMs) {
      return null;
    }
    return BlockingWait.result(
            call(_ ->
                worker
                    .queues(queue)
                    .get(queue, new MemoryPool(0))
                    .thenApply(got -> got.map(this::hold))))
        .orElse(null);
  }

  private Delivery hold(Delivery delivery) {
    if (closed) {
      delivery.receipt().settle(Outcome.REQUEUE, null);
    } else {
      held.add(delivery.receipt());
    }
    return delivery;
  }

  /** Settles a message, on the loop, unless that has been done. */
  void settle(Receipt receipt, Outcome outcome, @Nullable Confirm confirm) {
    if (held.remove(receipt)) {
      receipt.settle(outcome, confirm);
    }
  }

  /** Settles all messages, and waits until that is stored. */
  void settleAll(Outcome outcome) {
    CompletableFuture<Boolean> stored = new CompletableFuture<>();
    worker
        .loop()
        .execute(() -> {
          Confirm confirm = new Confirm(stored::complete);
          List.copyOf(held).forEach(receipt -> settle(receipt, outcome, confirm));
          confirm.done(true);
        });
    BlockingWait.result(stored);
  }

  @Override
  public void close() {
    worker
        .loop()
        .execute(() -> {
          closed = true;
          List.copyOf(held).forEach(receipt -> settle(receipt, Outcome.REQUEUE, null));
        });
  }
}
