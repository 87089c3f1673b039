package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** The random choices, connections and events of one history. Used by one thread. */
final class ClientHistory implements AutoCloseable {
  /** Something that a fault may interrupt. */
  interface Action {
    void run() throws IOException;
  }

  /** Longer than any fault and the recovery from it. */
  private static final Duration DEADLINE =
      Duration.ofSeconds(Long.getLong("castellan.history.seconds", 150));

  private static final int RETRY_MS = 100;

  /** Starts every client id and topic, so that histories can run side by side. */
  final String name;

  final SplittableRandom random;
  private final PubSubLaw.Target target;
  private final int timeoutMs;
  private final List<String> events = new ArrayList<>();
  private final List<Runnable> closers = new ArrayList<>();

  ClientHistory(String name, PubSubLaw.Target target, long seed) {
    this.name = name;
    this.target = target;
    random = new SplittableRandom(seed);
    timeoutMs = (int) Await.scaledTimeout(target.faulty() ? 10 : 30).toMillis();
  }

  boolean isFaulty() {
    return target.faulty();
  }

  int nodes() {
    return target.mqtt().size();
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Opens a socket to any node. */
  BlockingMqtt mqtt(boolean v5) throws IOException {
    return mqtt(random.nextInt(nodes()), v5);
  }

  BlockingMqtt mqtt(int node, boolean v5) throws IOException {
    note("MQTT " + (v5 ? "5" : "3.1.1") + " to node " + (node + 1));
    BlockingMqtt client = new BlockingMqtt(target.mqtt().get(node), v5, timeoutMs);
    closers.add(client::close);
    return client;
  }

  BlockingStomp stomp() throws IOException {
    int node = random.nextInt(nodes());
    note("STOMP to node " + (node + 1));
    BlockingStomp client = new BlockingStomp(target.stomp().get(node), timeoutMs);
    closers.add(client::close);
    return client;
  }

  void steps(int count, Runnable step) {
    for (int i = 0; i < count; i++) {
      pause(target.pauseMs());
      step.run();
    }
  }

  /** Returns whether the action has completed. */
  boolean attempt(Action action) {
    try {
      action.run();
      return true;
    } catch (IOException e) {
      if (!target.faulty()) {
        throw new AssertionError("A request has failed without a fault: " + e, e);
      }
      note(e.toString());
      pause(RETRY_MS);
      return false;
    }
  }

  void retry(Action action) {
    Await.strictly("a request to succeed", DEADLINE, () -> attempt(action));
  }

  /** Repeats a round until it returns nothing that is still due. */
  void settle(Supplier<List<String>> round) {
    List<String> due = new ArrayList<>();
    try {
      Await.strictly(
          "the end",
          DEADLINE,
          () -> {
            due.clear();
            due.addAll(round.get());
            return due.isEmpty();
          });
    } catch (IllegalStateException timeout) {
      throw new AssertionError("Still due: " + due, timeout);
    }
  }

  void endSession(String clientId) {
    retry(() -> {
      try (BlockingMqtt client = mqtt(false)) {
        assertFalse(client.connect(clientId, false), "A clean session is present");
        client.disconnect();
      }
    });
  }

  void pause(int ms) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
  }

  void note(String event) {
    events.add(Instant.ofEpochMilli(System.currentTimeMillis()) + " " + event);
  }

  String events() {
    return String.join("\n", events);
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }
}
