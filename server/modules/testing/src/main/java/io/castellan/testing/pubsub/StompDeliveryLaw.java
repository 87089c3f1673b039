package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.pubsub.BlockingStomp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Each durable subscriber gets each persistent SEND that has a receipt, or whose COMMIT has one, in
 * order, and again until it acknowledges it. A transaction without a COMMIT has no effect.
 */
final class StompDeliveryLaw {
  private static final int STEPS = 60;
  private static final int PREFETCH = 8;

  private final ClientHistory history;
  private final List<String> receipted = new ArrayList<>();
  private final Set<String> uncommitted = new HashSet<>();
  private @Nullable BlockingStomp sender;
  private int count;

  StompDeliveryLaw(ClientHistory history) {
    this.history = history;
  }

  void check() {
    List<Subscriber> subscribers =
        List.of(new Subscriber("client"), new Subscriber("client-individual"));
    subscribers.forEach(subscriber -> history.retry(subscriber::reconnect));
    history.steps(
        STEPS,
        () -> {
          if (history.random.nextBoolean()) {
            history.pick(subscribers).step();
          } else if (!history.attempt(this::send)) {
            cutSender();
          }
        });
    history.settle(() -> subscribers.stream().flatMap(Subscriber::due).toList());
    for (Subscriber subscriber : subscribers) {
      assertEquals(
          receipted.stream().filter(subscriber.fresh::contains).toList(),
          subscriber.fresh.stream().filter(receipted::contains).toList(),
          "The order at " + subscriber.ackMode);
      history.retry(() -> subscriber.reconnect().unsubscribe(subscriber.ackMode, history.name));
    }
  }

  private void send() throws IOException {
    if (sender == null) {
      sender = history.stomp();
      // Its queue must go with the connection.
      sender.call("SUBSCRIBE", "", "id:transient", "destination:/topic/" + history.name + ".none");
    }
    BlockingStomp client = sender;
    List<String> bodies =
        Stream.generate(() -> "m" + count++).limit(history.random.nextInt(1, 5)).toList();
    String transaction = "transaction:t" + count;
    boolean transacted = history.random.nextBoolean();
    history.note("SEND " + bodies + " transacted=" + transacted);
    if (transacted) {
      uncommitted.addAll(bodies);
      client.send("BEGIN", "", transaction);
    }
    for (String body : bodies) {
      client.send(
          "SEND",
          body,
          "destination:/topic/" + history.name,
          "persistent:true",
          transacted ? transaction : "receipt:" + body);
    }
    if (history.random.nextInt(5) == 0) {
      cutSender();
    } else if (!transacted) {
      for (String body : bodies) {
        assertEquals(body, client.await("RECEIPT").header("receipt-id"));
        receipted.add(body);
      }
    } else if (history.random.nextInt(3) == 0) {
      client.call("ABORT", "", transaction);
    } else {
      bodies.forEach(uncommitted::remove);
      client.call("COMMIT", "", transaction);
      receipted.addAll(bodies);
    }
  }

  private void cutSender() {
    if (sender != null) {
      history.note("the sender closes its socket");
      sender.close();
      sender = null;
    }
  }

  private final class Subscriber {
    final String ackMode;

    /**
     * The first deliveries. A redelivery may come late, because a new connection can consume before
     * the server has noticed the end of the old one.
     */
    final List<String> fresh = new ArrayList<>();

    private final Set<String> seen = new HashSet<>();
    private final Set<String> acknowledged = new HashSet<>();
    private @Nullable BlockingStomp connection;

    Subscriber(String ackMode) {
      this.ackMode = ackMode;
    }

    void step() {
      receive(history.random.nextInt(12));
      if (history.random.nextInt(4) == 0) {
        history.attempt(this::abortAck);
        cut();
      }
    }

    Stream<String> due() {
      receive(Integer.MAX_VALUE);
      return receipted.stream()
          .filter(body -> !acknowledged.contains(body))
          .map(body -> ackMode + ": " + body);
    }

    BlockingStomp reconnect() throws IOException {
      cut();
      history.note(ackMode + " connects");
      BlockingStomp client = history.stomp();
      connection = client;
      client.subscribe(ackMode, history.name, ackMode, PREFETCH);
      return client;
    }

    private void receive(int limit) {
      if (!history.attempt(
          () -> acknowledge(connection == null ? reconnect() : connection, limit))) {
        cut();
      }
    }

    private void acknowledge(BlockingStomp client, int limit) throws IOException {
      Frame message;
      for (int i = 0; i < limit && (message = poll(client)) != null; i++) {
        acknowledged.add(message.body());
        client.send("ACK", "", "id:" + message.header("ack"));
      }
    }

    private void abortAck() throws IOException {
      BlockingStomp client = connection == null ? reconnect() : connection;
      Frame message = poll(client);
      if (message != null) {
        client.send("BEGIN", "", "transaction:ack");
        client.send("ACK", "", "id:" + message.header("ack"), "transaction:ack");
        client.call("ABORT", "", "transaction:ack");
      }
    }

    private @Nullable Frame poll(BlockingStomp client) throws IOException {
      Frame message = client.poll();
      if (message != null) {
        String body = message.body();
        boolean redelivered = message.header("redelivered").equals("true");
        history.note(ackMode + " gets " + body + " redelivered=" + redelivered);
        assertFalse(uncommitted.contains(body), body + " was never committed");
        assertTrue(seen.add(body) || redelivered, body + " came again, not marked as redelivered");
        if (!redelivered) {
          fresh.add(body);
        }
      }
      return message;
    }

    private void cut() {
      if (connection != null) {
        connection.close();
        connection = null;
      }
    }
  }
}
