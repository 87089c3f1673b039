package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.RandomClusters.GIB;
import static io.castellan.server.balance.core.RandomClusters.balance;
import static io.castellan.server.balance.core.RandomClusters.brokers;
import static io.castellan.server.balance.core.RandomClusters.fill;
import static io.castellan.server.balance.core.RandomClusters.imbalance;
import static io.castellan.server.balance.core.RandomClusters.leastBytes;
import static io.castellan.server.balance.core.RandomClusters.put;
import static io.castellan.server.balance.core.RandomClusters.setCapacity;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.balance.core.ClusterLoad.Share;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the planner on seeded clusters whose partitions have sizes and traffic. */
@Timeout(120)
class PlannerPropertiesTest {
  /** The plan for each seed's first cluster, from which several properties start. */
  private static final Map<ClusterLoad, List<Move>> PLANS = new HashMap<>();

  private static void forSeeds(Consumer<Random> property) {
    forSeeds(CompatibilityMatrix.isFull() ? 100 : 50, property);
  }

  static void forSeeds(int seeds, Consumer<Random> property) {
    List<String> failures = new ArrayList<>();
    for (int seed = 0; seed < Seeds.count(seeds); seed++) {
      try {
        property.accept(new Random(new SplittableRandom(seed).nextLong()));
      } catch (AssertionError | PlanException e) {
        failures.add("seed " + seed + ": " + e.getMessage());
      }
    }
    assertEquals(List.of(), failures);
  }

  private static ClusterLoad cluster(Random random, int racks) {
    int brokers = random.nextInt(4, 12);
    return fill(
        brokers(brokers, racks), random, brokers * random.nextInt(30, 80), random.nextInt(1, 4));
  }

  private static ClusterLoad balanced(ClusterLoad cluster) {
    return cluster.after(balance(cluster));
  }

  private static ClusterLoad balancedCluster(Random random) {
    ClusterLoad cluster = cluster(random, 0);
    return new ClusterLoad(new TreeMap<>(cluster.brokers()), cluster.partitions())
        .after(PLANS.computeIfAbsent(cluster, RandomClusters::balance));
  }

  private static ClusterLoad grown(ClusterLoad cluster) {
    return new ClusterLoad(
        brokers(cluster.brokers().size() + 1, 0).brokers(), cluster.partitions());
  }

  static void assertAtMost(double limit, double value, String what) {
    assertTrue(value <= limit, what + " is " + value);
  }

  /** Returns whether one partition is more than an eighth of a broker's mean disk use. */
  private static boolean isCoarse(ClusterLoad cluster) {
    var replicas =
        cluster.partitions().values().stream()
            .flatMapToLong(
                partition -> partition.replicas().stream().mapToLong(id -> partition.bytes()))
            .summaryStatistics();
    double part = (double) replicas.getMax() * cluster.brokers().size() / replicas.getSum();
    return part >= 0.125;
  }

  private static long used(ClusterLoad cluster, int broker) {
    return requireNonNull(cluster.shares().get(broker)).bytes();
  }

  @Test
  void evensOutDiskTrafficReplicasAndLeaders() {
    forSeeds(random -> {
      ClusterLoad after = balanced(grown(cluster(random, 0)));
      assertAtMost(0.06, imbalance(after, Share::bytes), "disk");

      assertAtMost(0.11, imbalance(after, Share::bytesPerSecond), "traffic");
      assertAtMost(0.11, imbalance(after, Share::replicas), "replicas");
      assertAtMost(0.11, imbalance(after, Share::leaders), "leaders");
    });
  }

  @Test
  void balancedClusterGetsAnEmptyPlan() {
    forSeeds(
        random -> assertEquals(0, balance(balanced(cluster(random, random.nextInt(5)))).size()));
  }

  @Test
  void newBrokerCostsLittleMoreThanItsShare() {
    List<Double> costs = new ArrayList<>();
    forSeeds(random -> {
      ClusterLoad grown = grown(balancedCluster(random));
      double cost = grown.bytesToCopy(balance(grown)) / leastBytes(grown);
      costs.add(cost);
      // The least cost ignores traffic and topics, which may take swaps of large partitions.
      assertAtMost(isCoarse(grown) ? 1.3 : 1.2, cost, "the cost");
    });
    assertAtMost(
        1.15, costs.stream().mapToDouble(cost -> cost).average().orElseThrow(), "the mean cost");
  }

  @Test
  void noMoveWeakensRackSpreadOrChangesTheReplicationFactor() {
    forSeeds(random -> {
      int racks = random.nextInt(2, 4);
      ClusterLoad cluster =
          fill(brokers(random.nextInt(7, 12), racks), random, 200, random.nextInt(2, 5));
      List<Move> moves = new ArrayList<>(balance(cluster));
      moves.addAll(ReassignmentPlanner.drain(cluster, Set.of(0), PlanLimits.DEFAULT));
      for (Move move : moves) {
        assertEquals(move.from().size(), Set.copyOf(move.to()).size());
        var before =
            move.from().stream()
                .collect(Collectors.groupingBy(id -> id % racks, Collectors.counting()));
        var after =
            move.to().stream()
                .collect(Collectors.groupingBy(id -> id % racks, Collectors.counting()));
        assertTrue(
            after.size() >= before.size()
                && Collections.max(after.values()) <= Collections.max(before.values()),
            move.toString());
      }
    });
  }

  @Test
  void noOrderOfTheMovesOverfillsADisk() {
    forSeeds(random -> {
      ClusterLoad cluster = grown(cluster(random, 0));
      for (int id : List.copyOf(cluster.brokers().keySet())) {
        setCapacity(
            cluster, id, used(cluster, id) + (long) (random.nextDouble() * used(cluster, 0)));
      }
      List<Move> moves = balance(cluster);
      cluster
          .brokers()
          .forEach((id, broker) -> {
            long incoming =
                moves.stream()
                    .filter(move -> move.adding().contains(id))
                    .mapToLong(move -> cluster.partition(move.partition()).bytes())
                    .sum();
            assertTrue(
                incoming == 0
                    || used(cluster, id) + incoming <= 0.85 * broker.disks().get(0).totalBytes());
          });
    });
  }

  @Test
  void smallDiskIsRelieved() {
    forSeeds(random -> {
      ClusterLoad cluster = balancedCluster(random);
      long capacity = (long) (used(cluster, 0) / random.nextDouble(0.86, 1));
      setCapacity(cluster, 0, capacity);
      assertAtMost(0.84, (double) used(balanced(cluster), 0) / capacity, "its use");

      AutoBalancePolicy policy = new AutoBalancePolicy();
      policy.check(cluster, Set.of(), PlanLimits.DEFAULT);
      assertEquals(
          Map.of(0, "broker 0 is more than 85% full"),
          policy.check(cluster, Set.of(), PlanLimits.DEFAULT));
      List<Move> moves = policy.plan(cluster, Set.of(0), Set.of(), PlanLimits.DEFAULT, 0);
      assertEquals(Map.of(), policy.check(cluster.after(moves), Set.of(), PlanLimits.DEFAULT));
    });
  }

  @Test
  void drainCopiesOnlyThatBrokersDataAndLeavesTheRestEven() {
    forSeeds(random -> {
      ClusterLoad cluster = balancedCluster(random);
      List<Move> moves = ReassignmentPlanner.drain(cluster, Set.of(0), PlanLimits.DEFAULT);
      assertEquals(used(cluster, 0), cluster.bytesToCopy(moves));
      ClusterLoad rest =
          new ClusterLoad(cluster.brokers().tailMap(1), cluster.after(moves).partitions());
      assertEquals(List.of(), rest.downBrokers());
      long largest =
          moves.stream().mapToLong(move -> cluster.bytesToCopy(List.of(move))).max().orElseThrow();
      assertAtMost(
          Math.max(0.1, (double) largest / used(cluster, 0)),
          imbalance(rest, Share::bytes),
          "disk");
    });
  }

  @Test
  void pinnedPartitionsAndCordonedBrokersAreLeftAlone() {
    forSeeds(random -> {
      ClusterLoad cluster = grown(cluster(random, 0));
      Set<PartitionId> pinned =
          cluster.partitions().keySet().stream()
              .filter(id -> random.nextBoolean())
              .collect(Collectors.toSet());
      List<Move> moves = balance(cluster.pinning(pinned).closing(Set.of(1)));
      assertFalse(moves.isEmpty());
      moves.forEach(
          move -> assertFalse(pinned.contains(move.partition()) || move.adding().contains(1)));
    });
  }

  @Test
  void automaticBalancingFillsANewBrokerAndThenRestsWhileSizesVary() {
    forSeeds(random -> {
      ClusterLoad cluster = grown(balancedCluster(random));
      AutoBalancePolicy policy = new AutoBalancePolicy();
      assertEquals(Map.of(), policy.check(cluster, Set.of(), PlanLimits.DEFAULT));
      Set<Integer> due = policy.check(cluster, Set.of(), PlanLimits.DEFAULT).keySet();
      assertEquals(Set.of(cluster.brokers().lastKey()), due);
      List<Move> moves = policy.plan(cluster, due, Set.of(), PlanLimits.DEFAULT, 0);
      for (int check = 0; check < 5; check++) {
        ClusterLoad later = new ClusterLoad(cluster.brokers(), new TreeMap<>());
        cluster
            .after(moves)
            .partitions()
            .forEach((id, old) ->
                put(
                    later,
                    id.topic(),
                    id.partition(),
                    old.replicas(),
                    (long) (old.bytes() * random.nextDouble(0.7, 1.3)),
                    0));
        assertEquals(Map.of(), policy.check(later, Set.of(), PlanLimits.DEFAULT));
      }
    });
  }

  /** Returns the largest distance of a broker from its equal share of a topic. */
  private static double topicSkew(ClusterLoad cluster, int replicasCounted) {
    Map<String, List<Integer>> byTopic = new HashMap<>();
    cluster
        .partitions()
        .forEach((id, partition) ->
            byTopic
                .computeIfAbsent(id.topic(), topic -> new ArrayList<>())
                .addAll(partition.replicas().stream().limit(replicasCounted).toList()));
    Set<Integer> brokers = cluster.brokers().keySet();
    return byTopic.values().stream()
        .flatMapToDouble(ids ->
            brokers.stream()
                .mapToDouble(id ->
                    Math.abs(
                        Collections.frequency(ids, id) - (double) ids.size() / brokers.size())))
        .max()
        .orElseThrow();
  }

  @Test
  void topicsThatShareNoBrokerAreSpreadAlthoughTheTotalsAreEven() {
    forSeeds(
        30,
        random -> {
          int count = random.nextInt(3, 8);
          int factor = random.nextInt(1, 3);
          int partitions = random.nextInt(12, 30);
          ClusterLoad cluster = brokers(count, 0);
          for (int topic = 0; topic < count; topic++) {
            for (int i = 0; i < partitions; i++) {
              put(
                  cluster,
                  "t" + topic,
                  i,
                  List.of(topic, (topic + 1) % count).subList(0, factor),
                  (long) (GIB * random.nextDouble(0.8, 1.2)),
                  0);
            }
          }
          ClusterLoad after = balanced(cluster);
          assertAtMost(2.5, topicSkew(after, factor), "a topic's skew");
          assertAtMost(0.05, imbalance(after, Share::bytes), "disk");
          assertEquals(List.of(), balance(after));
        });
  }

  @Test
  void replacingABrokerKeepsEachTopicSpread() {
    forSeeds(
        50,
        random -> {
          ClusterLoad cluster =
              balanced(grown(fill(brokers(random.nextInt(3, 8), 0), random, 200, 3)));
          assertAtMost(2.5, topicSkew(cluster, 3), "the replicas' skew");
          assertAtMost(1, topicSkew(cluster, 1), "the leaders' skew");

          List<Move> moves = ReassignmentPlanner.drain(cluster, Set.of(0), PlanLimits.DEFAULT);

          ClusterLoad rest =
              new ClusterLoad(cluster.brokers().tailMap(1), cluster.after(moves).partitions());
          assertAtMost(2.5, topicSkew(rest, 3), "the replicas' skew after the drain");
          assertAtMost(1.9, topicSkew(rest, 1), "the leaders' skew after the drain");
        });
  }

  @Test
  void brokerOfARackIsReplacedAfterItsDrain() {
    forSeeds(
        10,
        random -> {
          ClusterLoad cluster = balanced(fill(brokers(6, 3), random, 150, 3));
          cluster =
              cluster.after(ReassignmentPlanner.drain(cluster, Set.of(0), PlanLimits.DEFAULT));
          ClusterLoad after =
              balanced(new ClusterLoad(brokers(7, 3).brokers().tailMap(1), cluster.partitions()));
          assertAtMost(0.05, imbalance(after, Share::bytes), "disk");
          assertAtMost(2.5, topicSkew(after, 3), "the replicas' skew");
          assertAtMost(1, topicSkew(after, 1), "the leaders' skew");
          assertEquals(List.of(), balance(after));
        });
  }

  @Test
  void smallNewBrokerEndsAsFullAsTheLargeOnesWithTopicsOfOnePartition() {
    forSeeds(
        10,
        random -> {
          ClusterLoad cluster = brokers(4, 0);
          int factor = random.nextInt(1, 4);
          for (int i = 0; i < 300; i++) {
            put(
                cluster,
                "t" + i,
                0,
                List.of(i % 3, (i + 1) % 3, (i + 2) % 3).subList(0, factor),
                random.nextLong(2 * GIB),
                0);
          }
          for (int id = 0; id < 4; id++) {
            setCapacity(cluster, id, (id == 3 ? 100 : 800) * GIB);
          }
          ClusterLoad after = balanced(cluster);
          assertEquals(1, 8.0 * used(after, 3) / used(after, 0), 0.1);
          assertEquals(List.of(), balance(after));
        });
  }

  @Test
  void idleTopicsLeadersAreSpreadAlthoughTheTotalsAreEven() {
    ClusterLoad cluster = brokers(3, 0);
    for (int i = 0; i < 36; i++) {
      put(cluster, "t" + i % 3, i / 3, List.of(i % 3, (i + 1) % 3, (i + 2) % 3), 0, 0);
    }
    assertEquals(0, topicSkew(balanced(cluster), 1));
  }

  @Test
  void partitionRestsAfterAnAutomaticMove() {
    ClusterLoad cluster = brokers(2, 0);
    AutoBalancePolicy policy = new AutoBalancePolicy();
    for (int i = 0; i < 2; i++) {
      policy.onMoved(new Move(put(cluster, "t", i, List.of(0), GIB, 0), List.of(1), List.of(0)), 0);
    }
    assertEquals(
        0,
        policy
            .plan(cluster, Set.of(1), Set.of(), PlanLimits.DEFAULT, AutoBalancePolicy.REST_MS - 1)
            .size());
    assertEquals(
        1,
        policy
            .plan(cluster, Set.of(1), Set.of(), PlanLimits.DEFAULT, AutoBalancePolicy.REST_MS)
            .size());
  }

  @Test
  void trafficIsEvenedOutBetweenEqualDisks() {
    ClusterLoad cluster = brokers(2, 0);
    for (int i = 0; i < 4; i++) {
      put(cluster, "hot", i, List.of(0), GIB, 1 << 20);
      put(cluster, "cold", i, List.of(1), GIB, 0);
    }
    assertEquals(
        Set.of(new Share(4 * GIB, 2 << 20, 4, 4)), Set.copyOf(balanced(cluster).shares().values()));
  }

  @Test
  void busyLeadersAreSpreadWithoutCopying() {
    ClusterLoad cluster = brokers(2, 0);
    for (int i = 0; i < 4; i++) {
      put(cluster, "hot", i, List.of(0, 1), GIB, 1 << 20);
      put(cluster, "cold", i, List.of(1, 0), GIB, 0);
    }
    assertEquals(
        List.of("cold", "cold", "hot", "hot"),
        balance(cluster).stream().map(move -> move.partition().topic()).toList());
  }

  @Test
  void hugePartitionDoesNotDriveTinyOnesAway() {
    ClusterLoad cluster = brokers(3, 0);
    put(cluster, "huge", 0, List.of(0), 100 * GIB, 0);
    for (int i = 0; i < 60; i++) {
      put(cluster, "tiny", i, List.of(i % 3), 1000, 0);
    }
    assertEquals(List.of(), balance(cluster));
  }

  @Test
  void impossibleDrainIsRefusedWithTheReason() {
    ClusterLoad cluster = brokers(4, 3);
    put(cluster, "orders", 0, List.of(0, 1, 2), GIB, 0);
    assertRefused(cluster, 2, "more replicas of orders-0 in one rack");
    assertEquals(
        1, ReassignmentPlanner.drain(cluster, Set.of(2), new PlanLimits(0.85, false)).size());
    setCapacity(cluster, 3, GIB);
    assertRefused(cluster, 0, "would be more than 85% full");
    setCapacity(cluster, 3, 2 * GIB);
    assertEquals(1, ReassignmentPlanner.drain(cluster, Set.of(0), PlanLimits.DEFAULT).size());
    cluster
        .brokers()
        .put(0, new ClusterLoad.Broker(0, "rack-0", true, 3 * GIB, ClusterLoad.UNLIMITED));
    assertRefused(cluster, 0, "would be more than 85% full");
    cluster.brokers().remove(1);
    assertRefused(cluster, 0, "Broker 1 is down");
  }

  private static void assertRefused(ClusterLoad cluster, int broker, String reason) {
    String message =
        assertThrows(
                PlanException.class,
                () -> ReassignmentPlanner.drain(cluster, Set.of(broker), PlanLimits.DEFAULT))
            .getMessage();
    assertTrue(message.contains(reason), message);
  }
}
