package io.castellan.server.simulation;

import java.util.List;

/** Injects crashes, pauses and network faults at random times until it is stopped. */
public final class Nemesis {
  private static final long MOST_PAUSE_MS = 1500;
  private static final long LONGEST_STANDSTILL_MS = 3000;

  private final Simulation simulation;
  private final List<Host> hosts;
  private final Links<?> links;
  private boolean over;

  /** Creates a fault injector for these hosts and their network. */
  public Nemesis(Simulation simulation, List<Host> hosts, Links<?> links) {
    this.simulation = simulation;
    this.hosts = hosts;
    this.links = links;
  }

  /** Schedules the next fault, starting the injection. */
  public void start() {
    simulation.after(simulation.between(0, MOST_PAUSE_MS), this::strike);
  }

  /** Stops injecting faults, heals the network and starts all hosts. */
  public void end() {
    over = true;
    simulation.trace("fault injection stopped");
    links.heal();
    links.faults(LinkFaults.NONE);
    hosts.forEach(Host::start);
  }

  private void strike() {
    if (over) {
      return;
    }
    Host host = hosts.get(simulation.random().nextInt(hosts.size()));
    Host other = hosts.get(simulation.random().nextInt(hosts.size()));
    switch (simulation.random().nextInt(8)) {
      case 0 -> host.crash();
      case 1 -> hosts.forEach(Host::start);
      case 2 -> host.start();
      case 3 -> cut(host, other);
      case 4 -> isolate(host);
      case 5 -> {
        simulation.trace("network healed");
        links.heal();
      }
      case 6 -> host.pause(simulation.between(0, LONGEST_STANDSTILL_MS));
      default -> disturb();
    }
    start();
  }

  /** Disconnects one direction only. */
  private void cut(Host from, Host to) {
    simulation.trace("disconnected " + from.id() + " -> " + to.id());
    links.cut(from.id(), to.id());
  }

  private void isolate(Host host) {
    for (Host other : hosts) {
      if (other != host) {
        cut(host, other);
        cut(other, host);
      }
    }
  }

  private void disturb() {
    LinkFaults faults =
        new LinkFaults(
            0,
            simulation.between(0, 400),
            simulation.random().nextInt(3) * 0.1,
            simulation.random().nextInt(2) * 0.1,
            simulation.chance(0.8));
    simulation.trace("network faults set to " + faults);
    links.faults(faults);
  }
}
