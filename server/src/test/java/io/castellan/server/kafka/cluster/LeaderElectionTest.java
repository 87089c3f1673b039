package io.castellan.server.kafka.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.znodes.PartitionStateZnode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the leader election rules over all states of a partition with three replicas. */
final class LeaderElectionTest {
  private static final List<Integer> REPLICAS = List.of(2, 0, 1);

  @Test
  void noRuleChangesAStableState() {
    int settled = 0;
    for (List<Integer> online : subsets()) {
      for (List<Integer> staying : subsets()) {
        LeaderElection election =
            new LeaderElection(REPLICAS, online::contains, staying::contains, 5);
        for (PartitionStateZnode state : states()) {
          if (election.isSettled(state)) {
            settled++;
            for (int leastInSync = 1; leastInSync <= 4; leastInSync++) {
              assertEquals(state, looked(election, state, leastInSync), online + " " + staying);
            }
          }
        }
      }
    }
    assertTrue(settled > 0);
  }

  @Test
  void stateWithFullLiveIsrIsStableForAnyLeader() {
    LeaderElection election = new LeaderElection(REPLICAS, id -> true, id -> true, 5);
    for (int leader : REPLICAS) {
      assertTrue(election.isSettled(new PartitionStateZnode(1, leader, 3, List.of(0, 1, 2), true)));
    }
  }

  /** Returns the result of reconciling a state when no election or epoch bump is pending. */
  private static PartitionStateZnode looked(
      LeaderElection election, PartitionStateZnode state, int leastInSync) {
    PartitionStateZnode known =
        state.withEligible(election.eligible(state, state, leastInSync, Set.of()));
    PartitionStateZnode next = election.repair(election.trust(known, Set.of()), true);
    return next.withEligible(election.eligible(known, next, leastInSync, Set.of()));
  }

  private static List<PartitionStateZnode> states() {
    List<PartitionStateZnode> states = new ArrayList<>();
    for (List<Integer> isr : subsets()) {
      for (List<Integer> eligible : subsets()) {
        for (int leader = -1; leader < REPLICAS.size(); leader++) {
          states.add(new PartitionStateZnode(1, leader, 3, isr, false, eligible));
          states.add(new PartitionStateZnode(1, leader, 3, isr, true, eligible));
        }
      }
    }
    return states;
  }

  private static List<List<Integer>> subsets() {
    List<List<Integer>> subsets = new ArrayList<>();
    for (int members = 0; members < 1 << REPLICAS.size(); members++) {
      int chosen = members;
      subsets.add(REPLICAS.stream().filter(id -> (chosen & 1 << id) != 0).toList());
    }
    return subsets;
  }
}
