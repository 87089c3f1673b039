package io.castellan.server.simulation;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * A discrete-event simulation in virtual time. Events due in the same millisecond run in an order
 * determined by the seed.
 */
public final class DiscreteEventSimulation {
  private static final int TRACE_LINES = 400;

  private final long seed;
  private final Random random;
  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final List<SimulationInvariant> invariants = new ArrayList<>();
  private final Deque<Line> trace = new ArrayDeque<>();
  private long nowMs;
  private long eventCount;

  /** Creates a simulation that is fully determined by the seed. */
  public DiscreteEventSimulation(long seed) {
    this.seed = seed;
    this.random = new Random(seed);
  }

  private record Line(long atMs, String start, Object value) {}

  private record Event(long atMs, int order, long number, Runnable action)
      implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      if (atMs != other.atMs) {
        return Long.compare(atMs, other.atMs);
      }
      return order != other.order
          ? Integer.compare(order, other.order)
          : Long.compare(number, other.number);
    }
  }

  /** Returns the current simulated time in milliseconds. */
  public long nowMs() {
    return nowMs;
  }

  /** Returns the seeded generator, which must be the only source of randomness. */
  public Random random() {
    return random;
  }

  /** Returns a random number in an inclusive range. */
  public long between(long first, long last) {
    return first + (long) (random.nextDouble() * (last - first + 1));
  }

  /** Returns true with the given probability. */
  public boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  /** Registers an invariant to check after every event. */
  public void addInvariant(SimulationInvariant invariant) {
    invariants.add(invariant);
  }

  /** Schedules an action after a delay in virtual time. */
  public void after(long delayMs, Runnable action) {
    events.add(new Event(nowMs + Math.max(delayMs, 0), random.nextInt(), eventCount++, action));
  }

  /** Adds a line to the trace that is printed on failure. */
  public void trace(String line) {
    trace(line, "");
  }

  /** Adds a line that ends with an immutable value, which is formatted only on failure. */
  public void trace(String start, Object value) {
    if (trace.size() == TRACE_LINES) {
      trace.removeFirst();
    }
    trace.addLast(new Line(nowMs, start, value));
  }

  /** Runs events for a duration of virtual time. */
  public void runFor(long ms) {
    long untilMs = nowMs + ms;
    while (!events.isEmpty() && events.peek().atMs <= untilMs) {
      step();
    }
    nowMs = untilMs;
  }

  /**
   * Runs events until a condition holds.
   *
   * @throws AssertionError if it does not hold within {@code limitMs}
   */
  public void runUntil(String description, long limitMs, BooleanSupplier condition) {
    long untilMs = nowMs + limitMs;
    while (!condition.getAsBoolean()) {
      if (events.isEmpty() || events.peek().atMs > untilMs) {
        throw failure(
            new AssertionError(
                "condition not met within " + limitMs + " virtual ms: " + description));
      }
      step();
    }
  }

  private void step() {
    Event event = events.remove();
    nowMs = event.atMs;
    try {
      event.action.run();
      invariants.forEach(SimulationInvariant::check);
    } catch (AssertionError | RuntimeException e) {
      throw failure(e);
    }
  }

  private AssertionError failure(Throwable cause) {
    return new AssertionError(
        "seed "
            + seed
            + " at "
            + nowMs
            + " ms: "
            + cause.getMessage()
            + "\n"
            + trace.stream()
                .map(line -> line.atMs + " " + line.start + line.value)
                .collect(Collectors.joining("\n")),
        cause);
  }
}
