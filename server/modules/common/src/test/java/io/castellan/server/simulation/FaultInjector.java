package io.castellan.server.simulation;

import java.util.List;

/** Injects crashes, pauses and network faults at random times until it is stopped. */
public final class FaultInjector {
  private static final long MAX_FAULT_INTERVAL_MS = 1500;
  private static final long MAX_PAUSE_MS = 3000;

  private final DiscreteEventSimulation simulation;
  private final List<SimulatedHost> hosts;
  private final SimulatedNetwork<?> network;
  private boolean stopped;

  /** Creates a fault injector for these hosts and their network. */
  public FaultInjector(
      DiscreteEventSimulation simulation, List<SimulatedHost> hosts, SimulatedNetwork<?> network) {
    this.simulation = simulation;
    this.hosts = hosts;
    this.network = network;
  }

  /** Starts injecting faults by scheduling the first one after a random delay. */
  public void start() {
    simulation.after(simulation.between(0, MAX_FAULT_INTERVAL_MS), this::injectFault);
  }

  /** Stops injecting faults, heals the network and starts all hosts. */
  public void stop() {
    stopped = true;
    simulation.trace("fault injection stopped");
    network.heal();
    network.setFaults(SimulatedNetworkFaultConfig.NONE);
    hosts.forEach(SimulatedHost::start);
  }

  private void injectFault() {
    if (stopped) {
      return;
    }
    SimulatedHost host = hosts.get(simulation.random().nextInt(hosts.size()));
    SimulatedHost other = hosts.get(simulation.random().nextInt(hosts.size()));
    switch (simulation.random().nextInt(8)) {
      case 0 -> host.crash();
      case 1 -> hosts.forEach(SimulatedHost::start);
      case 2 -> host.start();
      case 3 -> disconnect(host, other);
      case 4 -> isolate(host);
      case 5 -> {
        simulation.trace("network healed");
        network.heal();
      }
      case 6 -> host.pause(simulation.between(0, MAX_PAUSE_MS));
      default -> randomizeNetworkFaults();
    }
    start();
  }

  /** Disconnects the link from one host to another. The reverse direction stays connected. */
  private void disconnect(SimulatedHost from, SimulatedHost to) {
    simulation.trace("disconnected " + from.id() + " -> " + to.id());
    network.disconnect(from.id(), to.id());
  }

  private void isolate(SimulatedHost host) {
    for (SimulatedHost other : hosts) {
      if (other != host) {
        disconnect(host, other);
        disconnect(other, host);
      }
    }
  }

  private void randomizeNetworkFaults() {
    SimulatedNetworkFaultConfig faults =
        new SimulatedNetworkFaultConfig(
            0,
            simulation.between(0, 400),
            simulation.random().nextInt(3) * 0.1,
            simulation.random().nextInt(2) * 0.1,
            simulation.chance(0.8));
    simulation.trace("network faults set to " + faults);
    network.setFaults(faults);
  }
}
