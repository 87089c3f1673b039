package io.castellan.server.stomp;

import io.castellan.server.amqp.relay.Confirm;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends a session's receipts in order, each once its queues have stored what its frame did. */
final class StompReceipts {
  private static final int RECEIPT_BYTES = 128;

  private static final class Pending {
    final String id;
    boolean stored;

    Pending(String id) {
      this.id = id;
    }

    int heapBytes() {
      return RECEIPT_BYTES + 2 * id.length();
    }
  }

  private final StompConnection connection;
  private final Confirm work;
  private final Deque<Pending> pending = new ArrayDeque<>(0);

  StompReceipts(StompConnection connection, Confirm work) {
    this.connection = connection;
    this.work = work;
  }

  static StompFrame frame(String id) {
    return new StompFrame("RECEIPT").with("receipt-id", id);
  }

  int size() {
    return pending.size();
  }

  /** Sends the receipt, if any, of a frame that has taken effect. */
  void send(@Nullable String id) {
    sendAfter(id, stored -> {});
  }

  /** Runs an effect, which adds its parts to the confirm that the receipt, if any, waits for. */
  void sendAfter(@Nullable String id, Consumer<Confirm> effect) {
    if (id == null) {
      effect.accept(work);
      return;
    }
    Pending receipt = new Pending(id);
    pending.add(receipt);
    connection.client.input.countInFlight(receipt.heapBytes());
    work.expect();
    Confirm stored = new Confirm(ok -> onStored(receipt, ok));
    try {
      effect.accept(stored);
    } catch (RuntimeException e) {
      connection.onFailure(e); // An effect's errors are fatal, so no receipt follows.
    }
    stored.done(true);
  }

  private void onStored(Pending receipt, boolean ok) {
    if (!ok) {
      // STOMP has no negative receipt.
      String reason = "a queue or stream has rejected the message";
      connection.reply(
          StompException.fatal("Message rejected", reason)
              .toFrame()
              .with("receipt-id", receipt.id));
      connection.abort(reason);
    }
    receipt.stored = true;
    while (!pending.isEmpty() && pending.element().stored) {
      Pending next = pending.remove();
      connection.reply(frame(next.id));
      connection.client.input.countInFlight(-next.heapBytes());
    }
    work.done(true);
  }
}
