package io.castellan.server.zk.zab.election;

import io.castellan.server.simulation.DiscreteEventSimulation;
import io.castellan.server.simulation.FaultInjector;
import io.castellan.server.simulation.SimulatedHost;
import io.castellan.server.simulation.SimulatedNetwork;
import io.castellan.server.simulation.SimulatedNetworkFaultConfig;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import java.util.ArrayList;
import java.util.List;

/**
 * A simulated ensemble that runs only leader election, with its simulated network and invariant
 * checks. Server IDs start at 1.
 */
final class SimulatedElectionCluster {
  final DiscreteEventSimulation simulation;
  final SimulatedNetwork<SimulatedElectionPeer.Message> links;
  final SimulatedElectionVoteRecorder recorder = new SimulatedElectionVoteRecorder();
  final List<SimulatedElectionPeer> servers = new ArrayList<>();

  SimulatedElectionCluster(long seed, JointQuorumVerifier quorumVerifier, int observers) {
    simulation = new DiscreteEventSimulation(seed);
    links =
        new SimulatedNetwork<>(
            simulation,
            (from, to, message) ->
                server(to).host.runWhenResumed(() -> server(to).onMessage(from, message)));
    int count = quorumVerifier.voters().size() + observers;
    for (int id = 1; id <= count; id++) {
      servers.add(
          new SimulatedElectionPeer(
              simulation, id, quorumVerifier, !quorumVerifier.isVoter(id), links, recorder));
    }
    simulation.addInvariant(new NoVoteForOlderLogInvariant(servers, recorder));
    simulation.addInvariant(new ElectionVoteValidityInvariant(servers, recorder));
    simulation.addInvariant(new PeerStateMatchesVoteInvariant(servers));
  }

  SimulatedElectionPeer server(int id) {
    return servers.get(id - 1);
  }

  FaultInjector faultInjector() {
    return new FaultInjector(simulation, hosts(), links);
  }

  List<SimulatedHost> hosts() {
    return servers.stream().map(server -> server.host).toList();
  }

  void startAll() {
    hosts().forEach(SimulatedHost::start);
  }

  /** Stops injecting network faults and waits until all running servers agree on a leader. */
  long awaitLeader() {
    links.setFaults(SimulatedNetworkFaultConfig.NONE);
    simulation.runUntil("all servers follow one leader", 60_000, this::hasStableLeader);
    return servers.get(0).leader();
  }

  /** Returns whether one leader is established and all other running servers follow it. */
  boolean hasStableLeader() {
    List<SimulatedElectionPeer> up = servers.stream().filter(s -> s.host.isUp()).toList();
    long leader = up.get(0).leader();
    return leader > 0
        && server((int) leader).isEstablished()
        && up.stream().allMatch(s -> s.leader() == leader);
  }
}
