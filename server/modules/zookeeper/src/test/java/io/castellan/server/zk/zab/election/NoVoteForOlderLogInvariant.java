package io.castellan.server.zk.zab.election;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.simulation.SimulationInvariant;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.Comparator;
import java.util.List;

/**
 * Invariant: a LOOKING server never votes for a log older than its own. The winner's log is then at
 * least as recent as a quorum's and contains every committed transaction.
 */
record NoVoteForOlderLogInvariant(
    List<SimulatedElectionPeer> servers, SimulatedElectionVoteRecorder recorder)
    implements SimulationInvariant {
  /**
   * Orders votes by how recent their log is: by epoch, then by zxid. It is defined here so that the
   * invariant does not depend on the production comparison.
   */
  static final Comparator<Vote> BY_LOG =
      Comparator.comparingLong(Vote::peerEpoch).thenComparingLong(Vote::zxid);

  @Override
  public void check() {
    for (SimulatedElectionPeer server : servers) {
      FastLeaderElection election = server.election();
      FastLeaderElectionCandidate candidateState = recorder.candidateStates.get(server.host.id());
      if (election == null || candidateState == null || server.isObserver()) {
        continue;
      }
      Vote own =
          new Vote(server.host.id(), candidateState.lastZxid(), candidateState.currentEpoch());
      assertFalse(
          election.state() == PeerState.LOOKING
              && candidateState.quorumVerifier().weight(own.leader()) > 0
              && BY_LOG.compare(own, election.vote()) > 0,
          () -> "server " + own + " votes for " + election.vote());
    }
  }
}
