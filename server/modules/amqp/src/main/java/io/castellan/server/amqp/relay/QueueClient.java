package io.castellan.server.amqp.relay;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.queue.QueueStats;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Operates on queues for the channels of one event loop. It is called, completes its futures and
 * calls back on that loop, and keeps the order of the calls for each queue. A future fails with an
 * {@link AmqpException}.
 */
public interface QueueClient {
  /**
   * What a consumer asks for.
   *
   * @param prefetch 0 for no limit
   * @param needsPermits whether it waits for permits, because its channel has a global prefetch
   *     limit
   */
  record Options(
      boolean noAck, int prefetch, boolean exclusive, boolean needsPermits, FieldTable arguments) {}

  /**
   * A message that must be settled once, also if its consumer acknowledges automatically.
   *
   * @param remaining how many messages were ready after this one
   */
  record Delivery(Message message, boolean redelivered, long remaining, Receipt receipt) {}

  /** What is kept of a delivery until it is settled. It must not refer to the body. */
  interface Receipt {
    /** Settles the message. The confirm, if any, waits until that is stored. */
    void settle(Outcome outcome, @Nullable Confirm confirm);

    /** Returns the message's number in a classic or quorum queue, which a redelivery keeps. */
    default long messageId() {
      return 0;
    }
  }

  /** The channel's side of a consumer. Nothing is called before its subscription is known. */
  interface Receiver {
    void onDelivery(Delivery delivery);

    /** Returns the pool whose lease says that the socket can take a large message. */
    MemoryPool turn();

    /** The next message cannot be delivered. The receiver must cancel its subscription. */
    void onFailure(AmqpException error);

    /** The queue is gone. */
    void onCancelled();

    /** With a permit, the consumer could get a message. */
    default void onPermitWanted() {}

    /** The last permit has had all its deliveries. */
    default void onPermitEnded() {}
  }

  /** The queue's side of a consumer. */
  interface Subscription {
    /** Returns the number by which the queue names its single active consumer, or 0. */
    default long id() {
      return 0;
    }

    /** Says that the socket has taken all deliveries so far. Without it, they soon pause. */
    void resume();

    void requirePermits(boolean needsPermits);

    /** Answers {@link Receiver#onPermitWanted}. {@link Receiver#onPermitEnded} follows. */
    void permit(int count);

    /**
     * Completes after the last delivery. It never fails.
     *
     * @param closing whether every delivery is settled right away, as its channel has closed
     */
    CompletableFuture<Void> cancel(boolean closing);
  }

  /** Adds a message to queues, and makes the confirm wait for them. */
  void publish(List<Queue> queues, Message message, Confirm confirm);

  CompletableFuture<Subscription> consume(Queue queue, Options options, Receiver receiver);

  /** Takes the first message. See {@link Receiver#turn}. */
  CompletableFuture<Optional<Delivery>> get(Queue queue, MemoryPool turn);

  /**
   * Returns copies of the first ready messages, up to a few megabytes, and changes nothing.
   *
   * @param offset where to start in each partition of a stream; if negative, from its end
   */
  CompletableFuture<List<Message>> peek(Queue queue, int count, long offset);

  /** Removes the ready messages, and returns the counts from before. */
  CompletableFuture<QueueStats> purge(Queue queue);

  /** Ends the queue's service, and returns its last counts. The caller deletes the definition. */
  CompletableFuture<QueueStats> delete(Queue queue, boolean ifUnused, boolean ifEmpty);

  /**
   * Returns the counts. Every declaration ends with this call.
   *
   * @param isUse whether it restarts the time after which an unused queue expires
   */
  CompletableFuture<QueueStats> stats(Queue queue, boolean isUse);
}
