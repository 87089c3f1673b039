package io.castellan.server.zk.zab.election;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Records the votes and results of all simulated servers for the invariants to check. */
final class SimulatedElectionVoteRecorder {
  /**
   * The election inputs (quorum verifier, last zxid and epoch) of each simulated server at the
   * start of its latest election.
   */
  final Map<Integer, FastLeaderElectionCandidate> candidateStates = new HashMap<>();

  /** The initial vote (server ID, zxid and epoch) of every server in every election so far. */
  final Set<Vote> validVotes = new HashSet<>();

  private final Map<RoundLeader, Set<Long>> supporters = new HashMap<>();
  int resultCount;

  /** A map key that consists of an election round and a server that was voted for in that round. */
  private record RoundLeader(long round, long leader) {}

  void onElectionStarted(int server, FastLeaderElectionCandidate candidateState) {
    candidateStates.put(server, candidateState);
    validVotes.add(new Vote(server, candidateState.lastZxid(), candidateState.currentEpoch()));
  }

  void onVote(int server, FastLeaderElection election) {
    RoundLeader key = new RoundLeader(election.round(), election.vote().leader());
    supporters.computeIfAbsent(key, c -> new HashSet<>()).add((long) server);
  }

  /**
   * Checks that a quorum voted for the elected leader in the election round that produced the
   * result.
   */
  void onResult(int server, ZabElectionResult result, JointQuorumVerifier quorumVerifier) {
    resultCount++;
    RoundLeader key = new RoundLeader(result.round(), result.vote().leader());
    Set<Long> voters = supporters.getOrDefault(key, Set.of());
    assertTrue(
        quorumVerifier.isQuorum(voters),
        () ->
            "server "
                + server
                + " "
                + result
                + " lacks a quorum, supported by "
                + voters
                + " only");
  }
}
