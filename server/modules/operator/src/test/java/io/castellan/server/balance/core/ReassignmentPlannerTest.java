package io.castellan.server.balance.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.message.Metadata.Response.Partition;
import io.castellan.server.balance.core.ClusterLoad.Broker;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the planner on seeded clusters without data, where only counts and racks matter. */
@Timeout(120)
class ReassignmentPlannerTest {
  private static final int SEEDS = 200;

  @Test
  void balancingWithoutRacksEvensOutReplicasWithFewestReplicaMoves() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      List<Broker> brokers = brokers(3 + random.nextInt(8), 0);
      Map<PartitionId, List<Integer>> before = new HashMap<>();
      // Each partition is a topic, since spreading a topic takes further moves.
      skewedAssignment(random, brokers, 1, 3)
          .forEach((id, replicas) -> before.put(new PartitionId(id.toString(), 0), replicas));

      List<Move> moves = balance(brokers, before);

      assertTrue(spread(loads(brokers, apply(before, moves), r -> r)) <= 1, "seed " + seed);
      assertEquals(fewestCopies(loads(brokers, before, r -> r)), copies(moves), "seed " + seed);
    }
  }

  @Test
  void balanceEvensOutPreferredLeaders() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      List<Broker> brokers = brokers(3 + random.nextInt(8), 0);
      int factor = 1 + random.nextInt(3);
      Map<PartitionId, List<Integer>> before = skewedAssignment(random, brokers, factor, factor);

      var after = apply(before, balance(brokers, before));

      assertTrue(spread(loads(brokers, after, r -> r.subList(0, 1))) <= 1, "seed " + seed);
    }
  }

  @Test
  void balancingSpreadsReplicasEvenlyAcrossAndWithinRacks() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      int racks = 2 + random.nextInt(3);
      List<Broker> brokers = brokers(4 + random.nextInt(7), racks);
      Map<PartitionId, List<Integer>> before = skewedAssignment(random, brokers, 1, 4);

      var after = apply(before, balance(brokers, before));

      for (List<Integer> replicas : after.values()) {
        assertEquals(Math.min(racks, replicas.size()), racksOf(replicas, racks), "seed " + seed);
      }
      for (List<Broker> rack :
          brokers.stream().collect(Collectors.groupingBy(Broker::rack)).values()) {
        assertTrue(spread(loads(rack, after, r -> r)) <= 1, "seed " + seed);
      }
      assertEquals(List.of(), balance(brokers, after), "seed " + seed);
    }
  }

  @Test
  void drainingBrokerMovesOnlyItsReplicasAndPreservesRackSpread() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      List<Broker> brokers = brokers(6 + random.nextInt(5), 3);
      Map<PartitionId, List<Integer>> before = skewedAssignment(random, brokers, 1, 4);

      List<Move> moves = drain(brokers.subList(1, brokers.size()), before);

      assertEquals(0, loads(brokers, apply(before, moves), r -> r).get(0), "seed " + seed);
      assertEquals(loads(brokers, before, r -> r).get(0), copies(moves), "seed " + seed);
      for (Move move : moves) {
        assertTrue(move.from().contains(0), "seed " + seed);
        assertTrue(racksOf(move.to(), 3) >= racksOf(move.from(), 3), "seed " + seed);
      }
    }
  }

  @Test
  void drainIsRefusedIfTooFewBrokersRemain() {
    var assignment = Map.of(new PartitionId("orders", 0), List.of(0, 1, 2));

    PlanException refusal =
        assertThrows(PlanException.class, () -> drain(brokers(2, 0), assignment));

    assertEquals(
        "Topic orders has replication factor 3, but the drain would leave 2 brokers. Add a broker"
            + " first.",
        refusal.getMessage());
  }

  @Test
  void newBrokerReceivesAShareOfEveryTopic() {
    Map<PartitionId, List<Integer>> before = new HashMap<>();
    for (int i = 0; i < 8; i++) {
      before.put(new PartitionId(i < 4 ? "a" : "b", i % 4), List.of(0));
    }

    List<Move> moves = balance(brokers(2, 0), before);

    assertEquals(
        List.of("a", "a", "b", "b"), moves.stream().map(move -> move.partition().topic()).toList());
  }

  @Test
  void balancesTenThousandPartitionsAfterTheClusterHasDoubled() {
    Map<PartitionId, List<Integer>> before = new HashMap<>();
    for (int i = 0; i < 10_000; i++) {
      before.put(
          new PartitionId("topic-" + i / 20, i % 20), List.of(i % 6, (i + 1) % 6, (i + 2) % 6));
    }
    List<Broker> brokers = brokers(12, 3);

    var after = apply(before, balance(brokers, before));

    assertEquals(0, spread(loads(brokers, after, r -> r)));
    assertEquals(1, spread(loads(brokers, after, r -> r.subList(0, 1))));
  }

  @Test
  void resizingOnlyAddsOrRemovesReplicasAndKeepsLeadersAndRacks() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      List<Broker> brokers = brokers(6, 3);
      Map<PartitionId, List<Integer>> before = skewedAssignment(random, brokers, 1, 5);
      Map<PartitionId, Partition> selected = new HashMap<>();
      before.forEach((id, replicas) ->
          selected.put(id, state(replicas.get(random.nextInt(replicas.size())), replicas)));
      selected.keySet().removeIf(id -> !id.topic().equals("topic-0"));
      int factor = 1 + random.nextInt(5);

      List<Move> moves = resize(brokers, before, selected, factor);

      assertEquals(
          selected.values().stream().filter(p -> p.isrNodes().size() != factor).count(),
          moves.size(),
          "seed " + seed);
      for (Move move : moves) {
        int added = Math.max(0, factor - move.from().size());
        assertEquals(factor, Set.copyOf(move.to()).size(), "seed " + seed);
        assertEquals(added, move.adding().size(), "seed " + seed);
        assertTrue(
            move.to().contains(Objects.requireNonNull(selected.get(move.partition())).leaderId()),
            "seed " + seed);
        assertTrue(added == 0 || move.to().get(0).equals(move.from().get(0)), "seed " + seed);
        assertEquals(
            Math.min(Math.min(3, factor), racksOf(move.from(), 3) + added),
            racksOf(move.to(), 3),
            "seed " + seed);
      }
    }
  }

  @Test
  void newReplicasOfATopicAreSpreadOverTheBrokers() {
    Map<PartitionId, List<Integer>> before = new HashMap<>();
    Map<PartitionId, Partition> selected = new HashMap<>();
    for (int i = 0; i < 6; i++) {
      before.put(new PartitionId("orders", i), List.of(0));
      before.put(new PartitionId("other", i), List.of(1, 2));
      selected.put(new PartitionId("orders", i), state(0, List.of(0)));
    }

    List<Move> moves = resize(brokers(4, 0), before, selected, 2);

    assertEquals(Map.of(1, 2, 2, 2, 3, 2), countByBroker(moves, Move::adding));
  }

  @Test
  void shrinkingRemovesReplicasThatAreDownOrOutOfSyncFirst() {
    PartitionId id = new PartitionId("orders", 0);

    List<Move> moves =
        resize(
            brokers(4, 2), Map.of(id, List.of(9, 1, 2, 0)), Map.of(id, state(0, List.of(2, 0))), 2);

    assertEquals(List.of(2, 0), moves.get(0).to());
  }

  private static ClusterLoad cluster(
      List<Broker> brokers, Map<PartitionId, List<Integer>> assignment) {
    ClusterLoad cluster = RandomClusters.brokers(0, 0);
    brokers.forEach(broker -> cluster.brokers().put(broker.id(), broker));
    assignment.forEach(
        (id, replicas) -> RandomClusters.put(cluster, id.topic(), id.partition(), replicas, 0, 0));
    return cluster;
  }

  private static List<Move> balance(
      List<Broker> brokers, Map<PartitionId, List<Integer>> assignment) {
    return RandomClusters.balance(cluster(brokers, assignment));
  }

  private static List<Move> drain(
      List<Broker> remaining, Map<PartitionId, List<Integer>> assignment) {
    ClusterLoad cluster = cluster(remaining, assignment);
    return ReassignmentPlanner.drain(
        cluster, Set.copyOf(cluster.downBrokers()), PlanLimits.DEFAULT);
  }

  private static List<Move> resize(
      List<Broker> brokers,
      Map<PartitionId, List<Integer>> assignment,
      Map<PartitionId, Partition> selected,
      int factor) {
    ClusterLoad cluster = cluster(brokers, assignment);
    selected.forEach((id, state) ->
        cluster
            .partitions()
            .put(
                id,
                new ClusterLoad.Partition(
                    cluster.partition(id).replicas(),
                    state.leaderId(),
                    state.isrNodes(),
                    0,
                    0,
                    false)));
    return ReassignmentPlanner.resize(cluster, selected.keySet().iterator().next().topic(), factor);
  }

  private static <T> Map<Integer, Integer> countByBroker(
      Collection<T> items, Function<T, List<Integer>> brokers) {
    return items.stream()
        .map(brokers)
        .flatMap(List::stream)
        .collect(Collectors.toMap(id -> id, id -> 1, Integer::sum));
  }

  private static Partition state(int leader, List<Integer> isr) {
    return new Partition((short) 0, 0, leader, 0, isr, isr, List.of());
  }

  /** Returns brokers with ids from 0, which are assigned to the racks in turn. */
  private static List<Broker> brokers(int count, int racks) {
    return List.copyOf(RandomClusters.brokers(count, racks).brokers().values());
  }

  private static long racksOf(List<Integer> replicas, int racks) {
    return replicas.stream().map(id -> id % racks).distinct().count();
  }

  /**
   * Generates an unbalanced replica assignment, in which brokers with low ids get more replicas.
   */
  private static Map<PartitionId, List<Integer>> skewedAssignment(
      Random random, List<Broker> brokers, int minFactor, int maxFactor) {
    Map<PartitionId, List<Integer>> assignment = new HashMap<>();
    for (int topic = random.nextInt(5); topic >= 0; topic--) {
      int factor = random.nextInt(minFactor, maxFactor + 1);
      for (int partition = random.nextInt(20); partition >= 0; partition--) {
        List<Integer> ids =
            new ArrayList<>(
                IntStream.range(0, random.nextInt(factor, brokers.size() + 1)).boxed().toList());
        Collections.shuffle(ids, random);
        assignment.put(new PartitionId("topic-" + topic, partition), ids.subList(0, factor));
      }
    }
    return assignment;
  }

  /**
   * Applies the planned moves to a replica assignment and returns the result. Fails the test if a
   * move changes a replication factor.
   */
  private static Map<PartitionId, List<Integer>> apply(
      Map<PartitionId, List<Integer>> before, List<Move> moves) {
    Map<PartitionId, List<Integer>> after = new HashMap<>(before);
    for (Move move : moves) {
      assertEquals(move.from(), after.put(move.partition(), move.to()));
      assertEquals(move.from().size(), move.to().size());
      assertEquals(move.from().size(), Set.copyOf(move.to()).size());
    }
    return after;
  }

  private static List<Integer> loads(
      List<Broker> brokers,
      Map<PartitionId, List<Integer>> assignment,
      Function<List<Integer>, List<Integer>> counted) {
    Map<Integer, Integer> counts = countByBroker(assignment.values(), counted);
    return brokers.stream().map(broker -> counts.getOrDefault(broker.id(), 0)).toList();
  }

  private static int spread(List<Integer> loads) {
    return Collections.max(loads) - Collections.min(loads);
  }

  private static int copies(List<Move> moves) {
    return moves.stream().mapToInt(move -> move.adding().size()).sum();
  }

  /**
   * Returns the minimum number of replica moves that balances the brokers. Each broker must end
   * with the mean replica count, rounded up or down.
   */
  private static int fewestCopies(List<Integer> loads) {
    double mean = loads.stream().mapToInt(load -> load).average().orElseThrow();
    return Math.max(
        loads.stream().mapToInt(load -> Math.max(0, load - (int) Math.ceil(mean))).sum(),
        loads.stream().mapToInt(load -> Math.max(0, (int) mean - load)).sum());
  }
}
