package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.lane.Failures;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs commands in order: while one waits for a queue or the definitions, later ones wait here. */
public final class CommandBacklog {
  /** How long a command may wait for a queue that has no leader. */
  private static final long TIMEOUT_MS = 45_000;

  private final ClientSocket client;
  private final Consumer<Object> handler;
  private final Consumer<Throwable> onFailure;
  private final Deque<Object> backlog = new ArrayDeque<>(0);
  private boolean waiting;
  private long waitingSinceMs;

  /** Creates a backlog. What the handler throws, and the failure of a wait, go to the callback. */
  public CommandBacklog(
      ClientSocket client, Consumer<Object> handler, Consumer<Throwable> onFailure) {
    this.client = client;
    this.handler = handler;
    this.onFailure = onFailure;
  }

  public void receive(Object input) {
    // The backlog is drained in a later task, so it may hold commands even when nothing is awaited.
    // A new command must not overtake those.
    if (waiting || !backlog.isEmpty() || client.input.isFull()) {
      backlog.add(input);
      client.input.countInFlight(client.protocol().sizeOf(input));
    } else {
      guarded(handler, input);
    }
  }

  /**
   * Holds back later commands until a future completes. The action runs even if the channel has
   * closed meanwhile, so that it can give back what it has got.
   */
  public <T> void await(CompletableFuture<T> future, Consumer<T> action) {
    waiting = true;
    waitingSinceMs = client.nowMs();
    future.whenComplete((result, failure) -> {
      EventLoop loop = client.worker.loop();
      // On the loop the action runs at once: consume-ok must precede the deliveries that follow
      // the subscription in the same task.
      if (loop.inEventLoop()) {
        resume(result, failure, action);
      } else {
        loop.execute(() -> resume(result, failure, action));
      }
    });
  }

  private <T> void resume(T result, @Nullable Throwable failure, Consumer<T> action) {
    waiting = false;
    if (failure == null) {
      guarded(action, result);
    } else {
      onFailure.accept(Failures.cause(failure));
    }
    if (!backlog.isEmpty()) {
      // In a task of its own, because this may be deep inside a session's response.
      client.worker.loop().execute(this::drain);
    }
  }

  public void drain() {
    while (!waiting && !backlog.isEmpty() && !client.input.isFull()) {
      Object input = backlog.remove();
      client.input.countInFlight(-client.protocol().sizeOf(input));
      guarded(handler, input);
    }
  }

  private <T> void guarded(Consumer<T> action, T argument) {
    try {
      action.accept(argument);
    } catch (RuntimeException e) {
      onFailure.accept(e);
    }
  }

  public boolean isEmpty() {
    return backlog.isEmpty();
  }

  /** Removes the commands that wait, and returns them. */
  public List<Object> clear() {
    List<Object> removed = List.copyOf(backlog);
    backlog.clear();
    removed.forEach(input -> client.input.countInFlight(-client.protocol().sizeOf(input)));
    return removed;
  }

  /** Restarts the timeout, for a command that waits for memory or for the client. */
  public void extendWait(long nowMs) {
    waitingSinceMs = nowMs;
  }

  /** Fails the connection if a command has waited too long. */
  public void tick(long nowMs) {
    if (waiting && nowMs - waitingSinceMs > TIMEOUT_MS) {
      client
          .protocol()
          .fail(
              new AmqpException(
                  ReplyCode.INTERNAL_ERROR,
                  "a queue is unavailable: too few of its nodes are running, or a disk is full"));
    }
  }
}
