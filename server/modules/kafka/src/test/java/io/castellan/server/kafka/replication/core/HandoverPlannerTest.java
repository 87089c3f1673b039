package io.castellan.server.kafka.replication.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.PartitionLeaderElection;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.replication.core.HandoverPlanner.Broker;
import io.castellan.server.kafka.replication.core.HandoverPlanner.Fitness;
import io.castellan.server.kafka.replication.core.HandoverPlanner.Plan;
import io.castellan.server.kafka.replication.core.HandoverPlanner.Replica;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Runs a planner on each replica of a partition, under a controller that elects the preferred
 * leader whenever it can. Invariant: soon after the faults stop changing, so does the partition,
 * and it then takes writes if enough replicas are well.
 */
class HandoverPlannerTest {
  private static final int SEEDS = Seeds.count(100);
  private static final TopicPartition ID = new TopicPartition("t", 0);
  private static final Broker CONNECTED = new Broker(false, false, true, true);

  @Test
  void everyHistoryOfFaultsSettlesOnTheReplicasThatWork() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed);
      for (int change = 0; change < 12; change++) {
        cluster.nodes.get(cluster.random.nextInt(cluster.nodes.size())).fitness =
            List.of(Fitness.values()).get(cluster.random.nextInt(3));
        cluster.run(cluster.random.nextInt(10));
      }
      cluster.run(120);
      PartitionState settled = cluster.state;
      cluster.run(70);
      String context = "seed " + seed + ": " + settled;
      assertEquals(settled, cluster.state, context);
      assertTrue(settled.leader() >= 0, context);

      List<Integer> well = cluster.with(Fitness.WELL);
      List<Integer> unable = cluster.with(Fitness.UNABLE);
      int able = cluster.nodes.size() - unable.size();
      assertTrue(settled.isr().containsAll(well), context);
      assertEquals(
          Math.max(1, Math.max(well.size(), Math.min(able, cluster.minIsr))),
          settled.isr().size(),
          context);
      assertTrue(well.isEmpty() || settled.isr().stream().noneMatch(unable::contains), context);

      cluster.nodes.forEach(node -> node.fitness = Fitness.WELL);
      cluster.run(70);
      assertEquals(cluster.nodes.size(), cluster.state.isr().size(), context);
      assertEquals(0, cluster.state.leader(), context);
    }
  }

  @Test
  void faultOfAllReplicasMovesNoLeadership() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed);
      Fitness fault = seed % 2 == 0 ? Fitness.UNABLE : Fitness.IMPAIRED;
      cluster.nodes.get(0).fitness = fault;
      cluster.run(1);
      cluster.nodes.forEach(node -> node.fitness = fault);
      cluster.run(60);
      assertEquals(0, cluster.elections, "seed " + seed);
    }
  }

  @Test
  void followerLeavesWithinFourSecondsAndLeaderWithinSeven() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed);
      int victim = seed % 2;
      cluster.nodes.get(victim).fitness = Fitness.UNABLE;
      cluster.run(victim == 0 ? 7 : 4);
      assertFalse(cluster.state.isr().contains(victim), "seed " + seed);
    }
  }

  @Test
  void faultThatComesAndGoesStopsMovingTheLeader() {
    Cluster cluster = new Cluster(1);
    cluster.minIsr = 1;
    for (int round = 0; round < 50; round++) {
      cluster.nodes.get(0).fitness = Fitness.UNABLE;
      cluster.run(10);
      cluster.nodes.get(0).fitness = Fitness.WELL;
      cluster.run(10);
    }
    assertEquals(7, cluster.elections);
  }

  @Test
  void replicaThatCannotReachTheControllerKeepsFetching() {
    assertEquals(Plan.NONE, after(60, new Broker(false, false, false, true)));
  }

  @Test
  void stuckBrokerIsFencedUnlessItIsAloneAndDoesNotActOnItsStaleIsr() {
    assertEquals(Plan.NONE, after(4, new Broker(true, false, true, true)));
    assertEquals(new Plan(Set.of(), Set.of(), true), after(5, new Broker(true, false, true, true)));
    assertEquals(Plan.NONE, after(60, new Broker(true, true, true, true)));
  }

  @Test
  void ignoredWithdrawalFencesOnlyABrokerThatWouldSeeTheResult() {
    assertFalse(after(10, CONNECTED).fenced());
    assertTrue(after(15, CONNECTED).fenced());
    assertFalse(after(60, new Broker(false, false, true, false)).fenced());
  }

  /** Returns the plan of an impaired follower whose ISR does not change. */
  private static Plan after(int seconds, Broker broker) {
    HandoverPlanner planner = new HandoverPlanner(1);
    Plan plan = Plan.NONE;
    for (long nowMs = 0; nowMs <= seconds * 1000L; nowMs += HandoverPlanner.TICK_MS) {
      plan =
          planner.plan(
              List.of(new Replica(ID, Fitness.IMPAIRED, 0, List.of(0, 1), 1)), broker, nowMs);
    }
    return plan;
  }

  private static final class Node {
    final HandoverPlanner planner;
    final int phaseMs;
    final int delayMs;
    final TreeMap<Long, Plan> plans = new TreeMap<>();
    Fitness fitness = Fitness.WELL;

    Node(int id, Random random) {
      planner = new HandoverPlanner(id);
      phaseMs = 100 * random.nextInt(5);
      delayMs = 100 * random.nextInt(6);
      plans.put(Long.MIN_VALUE, Plan.NONE);
    }

    /** Returns the plan whose reports and fetches arrive now. */
    Plan arriving(long nowMs) {
      return plans.floorEntry(nowMs - delayMs).getValue();
    }
  }

  private static final class Cluster {
    final Random random;
    final List<Integer> ids;
    final List<Node> nodes = new ArrayList<>();
    final TreeMap<Long, PartitionState> states = new TreeMap<>();
    PartitionState state;
    int minIsr;
    int elections;
    long nowMs;

    Cluster(long seed) {
      random = new Random(seed);
      ids = IntStream.range(0, 2 + random.nextInt(3)).boxed().toList();
      minIsr = 1 + random.nextInt(ids.size());
      ids.forEach(id -> nodes.add(new Node(id, random)));
      state = new PartitionState(0, 0, 0, ids, false);
      states.put(Long.MIN_VALUE, state);
    }

    List<Integer> with(Fitness fitness) {
      return ids.stream().filter(id -> nodes.get(id).fitness == fitness).toList();
    }

    void run(int seconds) {
      for (long endMs = nowMs + seconds * 1000L; nowMs < endMs; nowMs += 100) {
        ids.forEach(this::step);
        var rules =
            new PartitionLeaderElection(
                ids, id -> nodes.get(id).arriving(nowMs).withdrawn().isEmpty(), id -> true, 0);
        commit(rules.electPreferred(rules.removeOfflineReplicas(state, false)));
      }
    }

    /** The partition is idle, so even a replica that cannot write joins the ISR if it fetches. */
    private void step(int id) {
      Node node = nodes.get(id);
      if (nowMs % HandoverPlanner.TICK_MS == node.phaseMs) {
        PartitionState seen = states.floorEntry(nowMs - node.delayMs).getValue();
        Plan plan =
            node.planner.plan(
                List.of(new Replica(ID, node.fitness, seen.leader(), seen.isr(), minIsr)),
                CONNECTED,
                nowMs);
        assertFalse(plan.fenced());
        node.plans.put(nowMs, plan);
      }
      if (state.leader() >= 0
          && !state.isr().contains(id)
          && node.arriving(nowMs).paused().isEmpty()) {
        commit(
            state.withIsr(
                ids.stream().filter(each -> each == id || state.isr().contains(each)).toList()));
      }
    }

    private void commit(PartitionState next) {
      if (!next.equals(state)) {
        elections += next.leader() == state.leader() ? 0 : 1;
        state = next;
        states.put(nowMs, next);
      }
    }
  }
}
