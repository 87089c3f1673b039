package io.castellan.server.zk.ensemble.election;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.ensemble.quorum.Electorate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Records the votes and results of all simulated servers for the invariants to check. */
final class ElectionLedger {
  /** The state with which each server entered its latest election. */
  final Map<Integer, Candidacy> candidacies = new HashMap<>();

  /** Every (server, zxid, epoch) with which a server has entered an election. */
  final Set<Vote> real = new HashSet<>();

  private final Map<Claim, Set<Long>> supporters = new HashMap<>();
  int resultCount;

  /** A proposed leader in one round. */
  private record Claim(long round, long leader) {}

  void onLook(int server, Candidacy candidacy) {
    candidacies.put(server, candidacy);
    real.add(new Vote(server, candidacy.lastZxid(), candidacy.currentEpoch()));
  }

  void onVote(int server, Election election) {
    Claim claim = new Claim(election.round(), election.vote().leader());
    supporters.computeIfAbsent(claim, c -> new HashSet<>()).add((long) server);
  }

  /** Checks that a quorum voted for the elected leader in that round. */
  void onResult(int server, ElectionResult result, Electorate electorate) {
    resultCount++;
    Claim claim = new Claim(result.round(), result.vote().leader());
    Set<Long> by = supporters.getOrDefault(claim, Set.of());
    assertTrue(
        electorate.isQuorum(by),
        () -> "server " + server + " " + result + " lacks a quorum, supported by " + by + " only");
  }
}
