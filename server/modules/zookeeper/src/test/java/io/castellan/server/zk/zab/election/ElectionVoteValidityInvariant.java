package io.castellan.server.zk.zab.election;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.SimulationInvariant;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.List;

/** Invariant: the epoch and zxid in every vote are ones that the proposed leader really had. */
record ElectionVoteValidityInvariant(
    List<SimulatedElectionPeer> servers, SimulatedElectionVoteRecorder recorder)
    implements SimulationInvariant {
  @Override
  public void check() {
    for (SimulatedElectionPeer server : servers) {
      FastLeaderElection election = server.election();
      if (election != null && election.state() == PeerState.LOOKING) {
        Vote vote = election.vote();
        assertTrue(
            vote.equals(Vote.NONE) || recorder.validVotes.contains(vote),
            () -> "server " + server.host.id() + " votes for " + vote);
      }
    }
  }
}
