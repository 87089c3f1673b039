package io.castellan.server.amqp.broker;

import io.castellan.server.amqp.definition.Definition.Queue;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The exclusive queues of a connection. It belongs to that connection's event loop. */
public final class ExclusiveQueues {
  private final String id = Topology.uniqueName("");
  private final AmqpBroker broker;
  private final Set<Long> queues = new HashSet<>();
  private int pruneAt = 16;
  private boolean closed;

  public ExclusiveQueues(AmqpBroker broker) {
    this.broker = broker;
  }

  /** Returns the connection's id, which is the {@link Queue#owner} of its queues. */
  public String id() {
    return id;
  }

  void add(Queue queue) {
    if (queues.size() >= pruneAt) {
      queues.removeIf(broker.definitions()::isDeleted);
      pruneAt = 16 + 2 * queues.size();
    }
    queues.add(queue.id());
    if (closed) {
      close();
    }
  }

  /** Deletes the queues, and those whose declarations end later. */
  public CompletableFuture<Void> close() {
    closed = true;
    CompletableFuture<?>[] deleted =
        queues.stream().map(broker::delete).toArray(CompletableFuture<?>[]::new);
    queues.clear();
    return CompletableFuture.allOf(deleted);
  }
}
