package io.castellan.server.amqp.relay;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.queue.QueueConsumer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A consumer, as its session sees it. */
final class RelayConsumer implements QueueClient.Subscription {
  /** An event that waits for its own body or an earlier one. Only a delivery has a receipt. */
  private record Waiting(Event event, QueueClient.@Nullable Receipt receipt, int attempt) {}

  final long id;
  final long queue;
  final QueueClient.Receiver receiver;

  /** The bytes of deliveries for which the queue has not got its credit back. */
  int owed;

  /** Whether a permit is on its way, which a new owner will not answer. */
  boolean permitted;

  private final ShardSession session;
  private final QueueClient.Options options;
  private final Deque<Waiting> waiting = new ArrayDeque<>(0);
  private @Nullable CompletableFuture<Optional<Message>> fetch;
  private boolean needsPermits;
  private boolean ended;

  RelayConsumer(
      ShardSession session,
      long queue,
      QueueClient.Options options,
      QueueClient.Receiver receiver) {
    this.id = session.newConsumerId();
    this.session = session;
    this.queue = queue;
    this.options = options;
    this.receiver = receiver;
    this.needsPermits = options.needsPermits();
  }

  Op.Consume op() {
    FieldValue argument = options.arguments().get("x-priority");
    long priority = argument == null ? 0 : Objects.requireNonNullElse(argument.asLong(), 0L);
    int clamped = (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, priority));
    return new Op.Consume(
        queue,
        id,
        options.noAck() ? 0 : options.prefetch(),
        clamped,
        options.exclusive(),
        needsPermits);
  }

  void onDeliver(Event.Deliver event) {
    // The session holds the message from now on, so it is claimed after a failover even if its body
    // is still being fetched. Later deliveries wait behind that body to keep the queue's order.
    QueueClient.Receipt receipt = session.hold(queue, id, event);
    if (waiting.isEmpty() && !event.isDeferred()) {
      owed += event.size();
      receiver.onDelivery(ShardSession.delivery(event, event.message(), receipt));
    } else if (ended) {
      receipt.settle(Outcome.RELEASE, null);
    } else {
      waiting.add(new Waiting(event, receipt, session.attempt()));
      next();
    }
  }

  void onPermitEnded(Event.PermitEnded event) {
    permitted = false;
    waiting.add(new Waiting(event, null, session.attempt()));
    next();
  }

  private void next() {
    while (fetch == null && !waiting.isEmpty()) {
      if (!(waiting.element().event instanceof Event.Deliver event)) {
        waiting.remove();
        receiver.onPermitEnded();
      } else if (!event.isDeferred()) {
        pass(event, event.message());
      } else {
        fetch = BodyFetch.start(session, queue, event, receiver.turn());
        fetch.whenComplete((message, failure) -> {
          fetch = null;
          if (failure == null) {
            pass(event, message.orElse(null));
            next();
          } else if (failure instanceof AmqpException refusal) {
            receiver.onFailure(refusal);
          }
        });
      }
    }
  }

  private void pass(Event.Deliver event, @Nullable Message message) {
    Waiting first = waiting.remove();
    QueueClient.Receipt receipt = Objects.requireNonNull(first.receipt);
    // Each attachment starts with full credit, so none is owed for a delivery of an earlier one.
    owed += first.attempt == session.attempt() ? event.size() : 0;
    if (message != null) {
      receiver.onDelivery(ShardSession.delivery(event, message, receipt));
    } else {
      receipt.settle(Outcome.RELEASE, null);
      resume();
    }
  }

  /** Gives back the messages that have not reached the receiver. */
  void end() {
    ended = true;
    if (fetch != null) {
      fetch.cancel(false);
    }
    for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
      if (next.receipt != null) {
        next.receipt.settle(Outcome.RELEASE, null);
      }
    }
  }

  @Override
  public long id() {
    return id;
  }

  @Override
  public void resume() {
    if (owed >= QueueConsumer.WINDOW_BYTES / 4) {
      session.tell(new Op.Credit(queue, id, owed));
      owed = 0;
    }
  }

  @Override
  public void requirePermits(boolean required) {
    needsPermits = required;
    session.tell(new Op.RequirePermits(queue, id, needsPermits));
  }

  @Override
  public void permit(int count) {
    permitted = true;
    session.tell(new Op.Permit(queue, id, count));
  }

  @Override
  public CompletableFuture<Void> cancel(boolean closing) {
    CompletableFuture<Void> cancelled = new CompletableFuture<>();
    session.request(
        new Op.Cancel(queue, id, closing),
        (reply, none) -> {
          session.consumers.remove(id);
          cancelled.complete(null);
        });
    end();
    return cancelled;
  }
}
