package io.castellan.server.mqtt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Changes client state for the holder of a session. One batch is in flight, so that a retry cannot
 * overtake a later write. Its futures complete in order, on the worker's loop.
 */
final class FencedWriter {
  /** What takes effect together. An empty value is a deletion. */
  private record Commit(
      Map<Definition.Key, Optional<ClientState>> writes,
      boolean deferrable,
      CompletableFuture<Void> done) {}

  private final BrokerWorker worker;
  private final Definition.Key fence;
  private final long token;
  private Map<Definition.Key, Optional<ClientState>> writes = new LinkedHashMap<>();
  private final Deque<Commit> waiting = new ArrayDeque<>(1);

  /** How many of those go singly, because their batch has been refused. */
  private int suspects;

  private boolean sending;

  FencedWriter(BrokerWorker worker, Definition.Key fence, long token) {
    this.worker = worker;
    this.fence = fence;
    this.token = token;
  }

  /** Adds to the next commit. */
  void put(ClientState state) {
    writes.put(state.key(), Optional.of(state));
  }

  void delete(Definition.Key key) {
    writes.put(key, Optional.empty());
  }

  boolean hasWrites() {
    return !writes.isEmpty();
  }

  /** Completes once what has been added is committed, and every running node has it. */
  CompletableFuture<Void> commit() {
    return commit(false);
  }

  /** If it is {@linkplain Change.Fenced deferrable}, the nodes may have it only in memory. */
  CompletableFuture<Void> commit(boolean deferrable) {
    CompletableFuture<Void> committed = new CompletableFuture<>();
    waiting.add(new Commit(writes, deferrable, committed));
    writes = new LinkedHashMap<>();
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
    int count = suspects > 0 ? 1 : waiting.size();
    Map<Definition.Key, Optional<ClientState>> batch = new LinkedHashMap<>();
    waiting.stream().limit(count).forEach(commit -> batch.putAll(commit.writes));
    List<Definition.Key> deleted = new ArrayList<>();
    List<ClientState> stored = new ArrayList<>();
    batch.forEach((key, state) -> state.ifPresentOrElse(stored::add, () -> deleted.add(key)));
    boolean deferrable = waiting.stream().limit(count).allMatch(Commit::deferrable);
    worker
        .broker()
        .catalog()
        .submit(new Change.Fenced(fence, token, deleted, stored, false, deferrable))
        .whenCompleteAsync((changed, failure) -> onResult(count, failure), worker.loop());
  }

  private void onResult(int count, @Nullable Throwable failure) {
    boolean splits =
        count > 1 && failure != null && MqttRefusal.is(ReplyCode.RESOURCE_ERROR, failure);
    suspects = splits ? count : Math.max(0, suspects - 1);
    for (int i = 0; i < count && !splits; i++) {
      if (failure == null) {
        waiting.remove().done.complete(null);
      } else {
        waiting.remove().done.completeExceptionally(failure);
      }
    }
    sending = !waiting.isEmpty();
    if (sending) {
      send();
    }
  }
}
