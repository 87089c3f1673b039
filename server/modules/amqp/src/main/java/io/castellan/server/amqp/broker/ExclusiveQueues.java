package io.castellan.server.amqp.broker;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Queue;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The exclusive queues of a connection. It belongs to that connection's event loop. */
public final class ExclusiveQueues {
  /** The ids of this node's exclusive queues, by their open connections. Thread-safe. */
  static final class Owners {
    private final AmqpBroker broker;
    private final Map<String, Set<Long>> queues = new HashMap<>();

    Owners(AmqpBroker broker) {
      this.broker = broker;
    }

    synchronized void onChange(@Nullable Definition old, @Nullable Definition now) {
      if (old instanceof Queue queue) {
        Optional.ofNullable(queues.get(queue.owner())).ifPresent(ids -> ids.remove(queue.id()));
      }
      if (now instanceof Queue queue
          && queue.isExclusive()
          && queue.shard().incarnation() == broker.self().incarnation()) {
        // Invariant: no queue outlives its connection, however late its declaration takes effect.
        Optional.ofNullable(queues.get(queue.owner()))
            .ifPresentOrElse(ids -> ids.add(queue.id()), () -> broker.deleteQueue(queue.id()));
      }
    }

    private synchronized void add(String owner) {
      queues.computeIfAbsent(owner, first -> new HashSet<>());
    }

    private synchronized Set<Long> remove(String owner) {
      return Objects.requireNonNullElse(queues.remove(owner), Set.of());
    }
  }

  private final String id = Topology.uniqueName("");
  private final AmqpBroker broker;
  private boolean closed;

  public ExclusiveQueues(AmqpBroker broker) {
    this.broker = broker;
  }

  /** Returns the connection's id, which is the {@link Queue#owner} of its queues. */
  public String id() {
    return id;
  }

  void beforeDeclaration() {
    if (closed) {
      throw new AmqpException(ReplyCode.RESOURCE_LOCKED, "the queue's connection has closed");
    }
    broker.owners().add(id);
  }

  /** Deletes the queues, and those whose declarations end later. */
  public CompletableFuture<Void> close() {
    closed = true;
    return CompletableFuture.allOf(
        broker.owners().remove(id).stream()
            .map(broker::delete)
            .toArray(CompletableFuture<?>[]::new));
  }
}
