package io.castellan.server.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A simulated network with a one-way link between each pair of hosts. By default each link delivers
 * in order, like a TCP connection, but messages on different links can be reordered.
 *
 * @param <M> the message type
 */
public final class SimulatedNetwork<M> {
  private final DiscreteEventSimulation simulation;
  private final Receiver<M> receiver;
  private final Map<Link, Long> lastArrivalMs = new HashMap<>();
  private final Map<Link, Integer> generations = new HashMap<>();
  private final Set<Link> disconnected = new HashSet<>();
  private SimulatedNetworkFaultConfig faults = SimulatedNetworkFaultConfig.NONE;

  /**
   * A callback for the messages that the simulated network delivers. It is called even if the
   * destination host is down.
   */
  @FunctionalInterface
  public interface Receiver<M> {
    /** Called when the simulated network delivers a message to its destination host. */
    void onMessage(int from, int to, M message);
  }

  private record Link(int from, int to) {}

  /** Creates a network with no faults. */
  public SimulatedNetwork(DiscreteEventSimulation simulation, Receiver<M> receiver) {
    this.simulation = simulation;
    this.receiver = receiver;
  }

  /** Sets the faults for messages sent from now on. */
  public void setFaults(SimulatedNetworkFaultConfig newFaults) {
    faults = newFaults;
  }

  /** Drops all messages from one host to another. The reverse direction is unaffected. */
  public void disconnect(int from, int to) {
    disconnected.add(new Link(from, to));
    reset(from, to);
  }

  /** Returns true if the link from one host to another is disconnected. */
  public boolean isDisconnected(int from, int to) {
    return disconnected.contains(new Link(from, to));
  }

  /** Reconnects all links. Messages that were in flight at the disconnect stay lost. */
  public void heal() {
    disconnected.clear();
  }

  /** Drops the messages in flight on a link, like a connection reset. */
  public void reset(int from, int to) {
    generations.merge(new Link(from, to), 1, Integer::sum);
  }

  /** Sends a message, which may be delayed, dropped or duplicated. */
  public void send(int from, int to, M message) {
    Link link = new Link(from, to);
    if (disconnected.contains(link) || simulation.chance(faults.lossProbability())) {
      simulation.trace(from + " -> " + to + " lost ", message);
      return;
    }
    scheduleDelivery(link, message);
    if (simulation.chance(faults.duplicateProbability())) {
      scheduleDelivery(link, message);
    }
  }

  private void scheduleDelivery(Link link, M message) {
    long arrivalMs =
        simulation.nowMs() + simulation.between(faults.minDelayMs(), faults.maxDelayMs());
    if (faults.ordered()) {
      // Deliver at least 1 ms after the previous message, because events in the same millisecond
      // run in random order.
      arrivalMs = Math.max(arrivalMs, lastArrivalMs.getOrDefault(link, -1L) + 1);
      lastArrivalMs.put(link, arrivalMs);
    }
    int generation = generations.getOrDefault(link, 0);
    simulation.after(
        arrivalMs - simulation.nowMs(),
        () -> {
          if (generation == generations.getOrDefault(link, 0)) {
            simulation.trace(link.from + " -> " + link.to + " ", message);
            receiver.onMessage(link.from, link.to, message);
          }
        });
  }
}
