package io.castellan.server.balance;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.balance.core.PlanException;
import io.castellan.server.config.LegacyBalanceKeys;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests the stored names, of this release and of 0.4. */
class BalanceStateTest {
  private static final MoveRecord.Kind SIDE = MoveRecord.Kind.LEADER_THROTTLE;

  @Test
  void bothReleasesKeysAreRead() {
    String old = "castellan.balance.run.1500000.drain.4.5";
    BalanceState state =
        new BalanceState(
            Set.of(
                old,
                "listener.name.castellan_drained_3.max.connections",
                "castellan.balance.v1.drained.broker.7"));
    assertEquals(Set.of(3, 7), state.drained());
    assertEquals(BalanceGoal.drain(List.of(4, 5)), state.unfinished());
    assertTrue(state.hasLegacyRun());
    assertEquals(
        Map.of(old, "true"), LegacyBalanceKeys.run(1500000, "drain", List.of(4, 5), false));

    String key = "castellan.balance.v1.run.drain.brokers.4.5.epoch.1500000.owner.00000000";
    BalanceState upgrading = new BalanceState(Set.of(old, key));
    assertEquals(key, requireNonNull(upgrading.claim()).key());
    assertFalse(upgrading.hasLegacyRun());
  }

  @Test
  void operatorWinsAgainstTheAutomaticBalancerOfTheSameEpoch() {
    assertEquals(
        BalanceGoal.REBALANCE,
        new BalanceState(
                Set.of(
                    "castellan.balance.v1.run.auto.brokers.4.epoch.1.owner.ff",
                    "castellan.balance.v1.run.rebalance.epoch.1.owner.11"))
            .unfinished());
  }

  @Test
  void laterVersionIsRefused() {
    BalanceState state = new BalanceState(Set.of("castellan.balance.v2.run"));
    assertThrows(PlanException.class, () -> state.requireFreeFor(BalanceGoal.REBALANCE));
  }

  @Test
  void topicMayBeNamedLikeAKey() {
    var record =
        new MoveRecord(
            MoveRecord.Kind.DISK_MOVE,
            new PartitionId("a.partition.1.brokers.2", 3),
            new TreeSet<>(Set.of(4)));
    assertEquals(
        "castellan.balance.v1.disk.move.topic.a.partition.1.brokers.2.partition.3.brokers.4",
        record.key());
    assertEquals(Optional.of(record), MoveRecord.parse(record.key()));
  }

  @Test
  void entriesOfOthersSurviveOurThrottle() {
    for (String theirs : List.of("", "0:0,0:1,7:1", "0:1", "*")) {
      ThrottledReplicas both = new ThrottledReplicas(SIDE, theirs, List.of());
      List<MoveRecord> ours = both.add(new PartitionId("t", 0), List.of(0, 1)).stream().toList();
      assertEquals(
          ThrottledReplicas.parse(theirs.equals("*") ? "*" : theirs + ",0:0,0:1"),
          ThrottledReplicas.parse(both.value()));
      assertEquals(theirs, new ThrottledReplicas(SIDE, both.value(), ours).value());
    }
    assertEquals(
        "3:2", new ThrottledReplicas(SIDE, "3:2,3:2147483647,3:1,1000000003:1", List.of()).value());
  }
}
