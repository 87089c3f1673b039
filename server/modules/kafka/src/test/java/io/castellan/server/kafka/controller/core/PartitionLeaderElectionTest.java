package io.castellan.server.kafka.controller.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.metadata.PartitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the leader election rules over all states of a partition with three replicas. */
final class PartitionLeaderElectionTest {
  private static final List<Integer> REPLICAS = List.of(2, 0, 1);

  @Test
  void electionRulesLeaveStablePartitionStateUnchanged() {
    int stableCount = 0;
    for (List<Integer> online : subsets()) {
      for (List<Integer> notShuttingDown : subsets()) {
        PartitionLeaderElection election =
            new PartitionLeaderElection(REPLICAS, online::contains, notShuttingDown::contains, 5);
        for (PartitionState state : states()) {
          if (election.isStable(state)) {
            stableCount++;
            for (int minIsr = 1; minIsr <= 4; minIsr++) {
              assertEquals(
                  state, applyAllRules(election, state, minIsr), online + " " + notShuttingDown);
            }
          }
        }
      }
    }
    assertTrue(stableCount > 0);
  }

  @Test
  void needsNoElectionOrIsrChangeWhenAllReplicasAreLiveAndInIsr() {
    PartitionLeaderElection election =
        new PartitionLeaderElection(REPLICAS, id -> true, id -> true, 5);
    for (int leader : REPLICAS) {
      assertTrue(election.isStable(new PartitionState(1, leader, 3, List.of(0, 1, 2), true)));
    }
  }

  /**
   * Applies the leader election and ISR rules to a partition state, as the controller does when no
   * requested election or leader epoch bump is pending.
   */
  private static PartitionState applyAllRules(
      PartitionLeaderElection election, PartitionState state, int minIsr) {
    PartitionState withCurrentElr =
        state.withEligible(election.eligibleLeaderReplicas(state, state, minIsr, Set.of()));
    PartitionState next =
        election.removeOfflineReplicas(
            election.excludeDataLossSuspects(withCurrentElr, Set.of()), true);
    return next.withEligible(
        election.eligibleLeaderReplicas(withCurrentElr, next, minIsr, Set.of()));
  }

  private static List<PartitionState> states() {
    List<PartitionState> states = new ArrayList<>();
    for (List<Integer> isr : subsets()) {
      for (List<Integer> eligible : subsets()) {
        for (int leader = -1; leader < REPLICAS.size(); leader++) {
          states.add(new PartitionState(1, leader, 3, isr, false, eligible));
          states.add(new PartitionState(1, leader, 3, isr, true, eligible));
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
