package io.castellan.server.zk.zab.election;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.simulation.SimulationInvariant;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.List;

/** Invariant: after an election, a server is LEADING if and only if the winning vote names it. */
record PeerStateMatchesVoteInvariant(List<SimulatedElectionPeer> servers)
    implements SimulationInvariant {
  @Override
  public void check() {
    for (SimulatedElectionPeer server : servers) {
      FastLeaderElection election = server.election();
      if (election != null && election.state() != PeerState.LOOKING) {
        PeerState expected =
            server.leader() == server.host.id()
                ? PeerState.LEADING
                : server.isObserver() ? PeerState.OBSERVING : PeerState.FOLLOWING;
        assertEquals(expected, election.state(), "server " + server.host.id());
        assertEquals(FastLeaderElection.NO_DEADLINE, election.deadlineMs());
      }
    }
  }
}
