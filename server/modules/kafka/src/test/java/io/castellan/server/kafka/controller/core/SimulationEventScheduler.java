package io.castellan.server.kafka.controller.core;

import java.util.PriorityQueue;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The clock, event queue and randomness of a single-threaded simulation. The seed determines when
 * every event happens.
 */
final class SimulationEventScheduler {
  private static final @Nullable String TRACE = System.getProperty("castellan.simulation.trace");

  /** The session timeout in the runs with bad links, which is long enough for early failover. */
  static final int LONG_SESSION_MS = 5_000;

  final Random random;
  final KafkaSimulationInjectedBug injectedBug;

  /** Set when producers stop sending. */
  boolean producersStopped;

  /** The links between the brokers. */
  LinkFault links = LinkFault.NONE;

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private long nowMs;
  private long sequence;

  private record Event(long atMs, long sequence, Runnable task) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return atMs != other.atMs
          ? Long.compare(atMs, other.atMs)
          : Long.compare(sequence, other.sequence);
    }
  }

  SimulationEventScheduler(long seed, KafkaSimulationInjectedBug injectedBug) {
    random = new Random(seed);
    this.injectedBug = injectedBug;
  }

  /**
   * Prints an event if it contains the text given with {@code -Dcastellan.simulation.trace=TEXT}.
   */
  void trace(Object message) {
    if (TRACE != null && message.toString().contains(TRACE)) {
      System.err.println(nowMs + " " + message);
    }
  }

  long nowMs() {
    return nowMs;
  }

  /** Schedules a task after a random delay within the given range. */
  void schedule(int minDelayMs, int maxDelayMs, Runnable task) {
    scheduleAt(nowMs + minDelayMs + random.nextInt(maxDelayMs - minDelayMs + 1), task);
  }

  private void scheduleAt(long atMs, Runnable task) {
    events.add(new Event(atMs, sequence++, task));
  }

  boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  /** Runs all events up to the given time. */
  void runUntil(long untilMs) {
    while (!events.isEmpty() && events.peek().atMs() <= untilMs) {
      Event next = events.remove();
      nowMs = next.atMs();
      next.task().run();
    }
    nowMs = untilMs;
  }

  /** A channel with random delays that preserves message order. */
  final class FifoChannel {
    private final int maxDelayMs;
    private long lastMs;

    FifoChannel(int maxDelayMs) {
      this.maxDelayMs = maxDelayMs;
    }

    void send(Runnable delivery) {
      lastMs = Math.max(lastMs, nowMs + 1 + random.nextInt(maxDelayMs));
      scheduleAt(lastMs, delivery);
    }
  }
}
