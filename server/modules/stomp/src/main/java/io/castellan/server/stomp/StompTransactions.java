package io.castellan.server.stomp;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.frontend.InputFlow;
import io.castellan.server.amqp.relay.Confirm;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A session's open transactions: the effects of frames that wait for a COMMIT, in the budget. */
final class StompTransactions {
  private static final class Open {
    final List<Consumer<Confirm>> effects = new ArrayList<>();
    int heapBytes;
  }

  private final InputFlow input;
  private final Map<String, Open> byName = new HashMap<>();

  StompTransactions(InputFlow input) {
    this.input = input;
  }

  /** Begins a transaction. As on RabbitMQ, that aborts an open one of the same name. */
  void begin(StompFrame frame) {
    String name = name(frame);
    if (byName.containsKey(name)) {
      end(frame);
    }
    Open transaction = new Open();
    keep(transaction, frame);
    byName.put(name, transaction);
  }

  /** Keeps a frame's effect for its transaction, and returns whether it names one. */
  boolean defer(StompFrame frame, Consumer<Confirm> effect) {
    if (frame.header("transaction") == null) {
      return false;
    }
    Open transaction = find(frame);
    keep(transaction, frame);
    transaction.effects.add(effect);
    return true;
  }

  /** Removes a transaction, and returns its effects. */
  List<Consumer<Confirm>> end(StompFrame frame) {
    Open transaction = find(frame);
    byName.remove(name(frame));
    input.keep(-transaction.heapBytes, false);
    return transaction.effects;
  }

  void abortAll() {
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
