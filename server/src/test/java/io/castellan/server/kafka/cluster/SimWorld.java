package io.castellan.server.kafka.cluster;

import java.util.PriorityQueue;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The clock, event queue and randomness of a single-threaded simulation. The seed determines when
 * every event happens.
 */
final class SimWorld {
  private static final @Nullable String TRACE = System.getProperty("castellan.simulation.trace");

  final Random random;
  final SimMutation mutation;

  /** Set when producers stop sending. */
  boolean quiet;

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

  SimWorld(long seed, SimMutation mutation) {
    random = new Random(seed);
    this.mutation = mutation;
  }

  /**
   * Prints an event if it contains the text given with {@code -Dcastellan.simulation.trace=TEXT}.
   */
  void trace(Object what) {
    if (TRACE != null && what.toString().contains(TRACE)) {
      System.err.println(nowMs + " " + what);
    }
  }

  long nowMs() {
    return nowMs;
  }

  /** Schedules a task after a random delay within the given range. */
  void later(int least, int most, Runnable task) {
    at(nowMs + least + random.nextInt(most - least + 1), task);
  }

  private void at(long atMs, Runnable task) {
    events.add(new Event(atMs, sequence++, task));
  }

  boolean chance(int inHundred) {
    return random.nextInt(100) < inHundred;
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
  final class Way {
    private final int mostMs;
    private long lastMs;

    Way(int mostMs) {
      this.mostMs = mostMs;
    }

    void send(Runnable arrival) {
      lastMs = Math.max(lastMs, nowMs + 1 + random.nextInt(mostMs));
      at(lastMs, arrival);
    }
  }
}
