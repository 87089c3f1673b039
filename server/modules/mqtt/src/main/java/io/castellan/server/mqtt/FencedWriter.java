package io.castellan.server.mqtt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Changes client state for the holder of a session. One batch is in flight, so that a retry cannot
 * overtake a later write. Its futures complete in order, on the worker's loop.
 */
final class FencedWriter {
  private final BrokerWorker worker;
  private final Definition.Key fence;
  private final long token;
  private Map<Definition.Key, Optional<ClientState>> batch = new LinkedHashMap<>();
  private List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private boolean sending;

  FencedWriter(BrokerWorker worker, Definition.Key fence, long token) {
    this.worker = worker;
    this.fence = fence;
    this.token = token;
  }

  /** Adds to the next batch. What one task of the loop adds takes effect together. */
  void put(ClientState state) {
    batch.put(state.key(), Optional.of(state));
  }

  void delete(Definition.Key key) {
    batch.put(key, Optional.empty());
  }

  /** Completes once what has been added is committed, and every running node has it. */
  CompletableFuture<Void> commit() {
    CompletableFuture<Void> committed = new CompletableFuture<>();
    waiting.add(committed);
    if (!sending) {
      sending = true;
      worker.loop().execute(this::send);
    }
    return committed;
  }

  /** Completes once the earlier writes have ended, in whatever way. */
  CompletableFuture<Void> whenIdle() {
    return sending ? commit().exceptionally(failure -> null) : completedFuture(null);
  }

  private void send() {
    List<Definition.Key> deleted = new ArrayList<>();
    List<ClientState> stored = new ArrayList<>();
    batch.forEach((key, state) -> state.ifPresentOrElse(stored::add, () -> deleted.add(key)));
    List<CompletableFuture<Void>> callers = waiting;
    batch = new LinkedHashMap<>();
    waiting = new ArrayList<>();
    worker
        .broker()
        .catalog()
        .submit(new Change.Fenced(fence, token, deleted, stored))
        .whenCompleteAsync(
            (changed, failure) -> {
              for (CompletableFuture<Void> caller : callers) {
                if (failure == null) {
                  caller.complete(null);
                } else {
                  caller.completeExceptionally(failure);
                }
              }
              sending = !waiting.isEmpty();
              if (sending) {
                send();
              }
            },
            worker.loop());
  }
}
