package io.castellan.server.stomp;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.frontend.InputFlow;
import io.castellan.server.amqp.relay.Confirm;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A session's open transactions: the effects of frames that wait for a COMMIT, in the budget. */
final class StompTransactions {
  /**
   * What a frame does at the COMMIT.
   *
   * @param check throws if the frame will be refused
   */
  private record Effect(Runnable check, Consumer<Confirm> action, int heapBytes) {}

  private record Commit(Open transaction, Confirm stored, CompletableFuture<Void> applied) {}

  private static final class Open {
    final Deque<Effect> effects = new ArrayDeque<>();
    int heapBytes;
  }

  private final InputFlow input;
  private final Map<String, Open> byName = new HashMap<>();
  private @Nullable Commit committing;

  StompTransactions(InputFlow input) {
    this.input = input;
  }

  /** Begins a transaction. As on RabbitMQ, that aborts an open one of the same name. */
  void begin(StompFrame frame) {
    String name = name(frame);
    if (byName.containsKey(name)) {
      abort(frame);
    }
    Open transaction = new Open();
    keep(transaction, frame);
    byName.put(name, transaction);
  }

  /** Keeps a frame's effect for its transaction, and returns whether it names one. */
  boolean defer(StompFrame frame, Runnable check, Consumer<Confirm> effect) {
    if (frame.header("transaction") == null) {
      return false;
    }
    Open transaction = find(frame);
    keep(transaction, frame);
    transaction.effects.add(new Effect(check, effect, frame.heapBytes()));
    return true;
  }

  /**
   * Applies a transaction's effects as fast as the queues store them. No other frame may be handled
   * until the result completes.
   */
  CompletableFuture<Void> commit(StompFrame frame, StompReceipts receipts) {
    Open transaction = find(frame);
    transaction.effects.forEach(effect -> effect.check.run());
    byName.remove(name(frame));
    CompletableFuture<Void> applied = new CompletableFuture<>();
    receipts.sendAfter(
        frame.header("receipt"),
        stored -> {
          stored.expect();
          committing = new Commit(transaction, stored, applied);
          applyEffects();
        });
    return applied;
  }

  boolean isCommitting() {
    return committing != null;
  }

  /** Goes on with a COMMIT that has paused, unless there is an alarm. */
  void resume() {
    if (committing != null) {
      input.onPublish(0);
      if (!input.isBlocked()) {
        applyEffects();
      }
    }
  }

  private void applyEffects() {
    while (committing != null && !committing.transaction.effects.isEmpty()) {
      if (input.isFull()) {
        return;
      }
      Effect effect = committing.transaction.effects.remove();
      committing.transaction.heapBytes -= effect.heapBytes;
      input.keep(-effect.heapBytes, false);
      effect.action.accept(committing.stored);
    }
    endCommit(true);
  }

  private void endCommit(boolean complete) {
    Commit commit = committing;
    if (commit != null) {
      committing = null;
      input.keep(-commit.transaction.heapBytes, false);
      commit.stored.done(complete);
      commit.applied.complete(null);
    }
  }

  void abort(StompFrame frame) {
    input.keep(-find(frame).heapBytes, false);
    byName.remove(name(frame));
  }

  void abortAll() {
    endCommit(false);
    byName.values().forEach(transaction -> input.keep(-transaction.heapBytes, false));
    byName.clear();
  }

  int size() {
    return byName.values().stream().mapToInt(transaction -> transaction.effects.size()).sum();
  }

  private void keep(Open transaction, StompFrame frame) {
    int bytes = frame.heapBytes();
    if (bytes > Integer.MAX_VALUE - transaction.heapBytes) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED, "the transaction is larger than 2 GiB");
    }
    input.keep(bytes, true);
    transaction.heapBytes += bytes;
  }

  private Open find(StompFrame frame) {
    Open transaction = byName.get(name(frame));
    if (transaction == null) {
      throw StompException.refusal(
          "Bad transaction", "Invalid transaction identifier: \"" + name(frame) + "\"\n");
    }
    return transaction;
  }

  private static String name(StompFrame frame) {
    String name = frame.header("transaction");
    if (name == null) {
      throw StompException.refusal(
          "Missing transaction",
          "\"" + frame.command() + "\" must include a 'transaction' header\n");
    }
    return name;
  }
}
