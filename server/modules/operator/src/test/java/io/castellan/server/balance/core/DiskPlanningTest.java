package io.castellan.server.balance.core;

import static io.castellan.server.balance.core.PlannerPropertiesTest.assertAtMost;
import static io.castellan.server.balance.core.PlannerPropertiesTest.forSeeds;
import static io.castellan.server.balance.core.RandomClusters.GIB;
import static io.castellan.server.balance.core.RandomClusters.balance;
import static io.castellan.server.balance.core.RandomClusters.brokers;
import static io.castellan.server.balance.core.RandomClusters.fill;
import static io.castellan.server.balance.core.RandomClusters.put;
import static io.castellan.server.balance.core.RandomClusters.setCapacity;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.balance.core.ClusterLoad.Broker;
import io.castellan.server.balance.core.ClusterLoad.Location;
import io.castellan.server.balance.core.ClusterLoad.Partition;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests plans and their runs on brokers with several disks, and with unequal ones. */
@Timeout(120)
class DiskPlanningTest {
  private static final double LIMIT = PlanLimits.DEFAULT.maxDiskUse();

  private final ClusterLoad small = brokers(0, 0);

  private static Disk disk(String path, long total, long foreign, boolean open) {
    return new Disk(
        List.of(path), open ? List.of(path) : List.of(), total, foreign, 0, Disk.Sharing.NONE);
  }

  private static Disk disk(String path) {
    return disk(path, 100 * GIB, 0, true);
  }

  private void addBroker(int id, Disk... disks) {
    small.brokers().put(id, new Broker(id, null, true, List.of(disks), List.of()));
  }

  private void addTopic(String topic, int partitions, long gib, int broker, String path) {
    for (int i = 0; i < partitions; i++) {
      locate(small, put(small, topic, i, List.of(broker), gib * GIB, 0), broker, path, path);
    }
  }

  private static void locate(
      ClusterLoad cluster, PartitionId id, int broker, String current, String target) {
    Partition old = cluster.partition(id);
    Map<Integer, Location> locations = new HashMap<>(old.locations());
    locations.put(broker, new Location(current, target));
    cluster
        .partitions()
        .put(
            id,
            new Partition(
                old.replicas(),
                old.leader(),
                old.isr(),
                old.bytes(),
                old.bytesPerSecond(),
                false,
                locations));
  }

  private List<Integer> percentAfter(List<Move> moves) {
    return DiskChange.of(small, moves).stream()
        .map(each -> (int) Math.round(100 * each.disk().use(each.bytesAfter())))
        .toList();
  }

  /** Returns brokers with one to three disks, each at most this full, some with foreign files. */
  private static ClusterLoad cluster(
      Random random, double leastUse, double mostUse, boolean cordons) {
    ClusterLoad cluster = fill(brokers(random.nextInt(4, 7), 0), random, 240, random.nextInt(1, 3));
    for (int broker : List.copyOf(cluster.brokers().keySet())) {
      long[] used = new long[random.nextInt(1, 4)];
      for (PartitionId id : List.copyOf(cluster.partitions().keySet())) {
        if (cluster.partition(id).replicas().contains(broker)) {
          int index = random.nextInt(used.length);
          used[index] += cluster.partition(id).bytes();
          locate(cluster, id, broker, "/" + index, "/" + index);
        }
      }
      List<Disk> disks = new ArrayList<>();
      for (int i = 0; i < used.length; i++) {
        long foreign = random.nextInt(3) * 10L * GIB;
        disks.add(
            disk(
                "/" + i,
                (long) ((used[i] + foreign + 1) / random.nextDouble(leastUse, mostUse)),
                foreign,
                !cordons || i < 2));
      }
      cluster.brokers().put(broker, new Broker(broker, null, true, disks, List.of()));
    }
    return cluster;
  }

  @Test
  void nextPlanIsEmpty() {
    forSeeds(
        30,
        random -> {
          ClusterLoad cluster = cluster(random, 0.05, 0.5, false);
          assertEquals(List.of(), balance(cluster.after(balance(cluster))));
        });
  }

  @Test
  void fullDisksAreRelieved() {
    forSeeds(
        40,
        random -> {
          ClusterLoad cluster = cluster(random, 0.1, 1, false);
          List<Move> moves = balance(cluster);
          DiskChange.of(cluster, moves)
              .forEach(
                  each -> assertAtMost(LIMIT, each.disk().use(each.bytesAfter()), each.toString()));
          // A full disk gets nothing until its space is free, which may leave a little to do.
          assertAtMost(
              0.2,
              (double) cluster.bytesToCopy(balance(cluster.after(moves)))
                  / cluster.bytesToCopy(moves),
              "the next plan");
        });
  }

  /**
   * The invariant: a disk that gets a copy is open, and within the limit even if nothing is
   * deleted.
   */
  @Test
  void noStepOfARunOverfillsADisk() {
    forSeeds(
        40,
        random -> {
          boolean drains = random.nextBoolean();
          ClusterLoad before = cluster(random, drains ? 0.1 : 0.5, drains ? 0.7 : 1, true);
          List<Move> plan =
              drains
                  ? ReassignmentPlanner.drain(before, Set.of(0), PlanLimits.DEFAULT)
                  : balance(before);
          DiskUsage written = new DiskUsage(before);
          MoveTracker tracker = new MoveTracker();
          tracker.add(plan);
          ClusterLoad now = before;
          while (!tracker.open().isEmpty()) {
            List<Move> pending = new ArrayList<>(tracker.pending());
            Collections.shuffle(pending, random);
            List<Move> batch = new MoveScheduler(now, List.of(), GIB / 4, LIMIT).next(pending);
            assertFalse(batch.isEmpty(), "the run is stuck");
            for (Move step : batch) {
              for (int id : step.copying()) {
                Broker broker = requireNonNull(before.brokers().get(id));
                assertEquals(broker.disks().size() > 1, step.directories().containsKey(id));
                Disk disk = requireNonNull(broker.disk(step.directories().getOrDefault(id, "/0")));
                written.add(id, disk, before.partition(step.partition()).bytes());
                assertTrue(disk.isOpen());
                assertAtMost(LIMIT, disk.use(written.bytes(id, disk)), step.toString());
              }
            }
            now = now.after(batch);
            tracker.update(now, Map.of(), 0, notice -> {});
          }
          assertEquals(before.after(plan), now);
          assertEquals(plan.size(), tracker.done());
        });
  }

  @Test
  void emptyDiskIsFilledFromItsNeighborAlsoAutomatically() {
    addBroker(0, disk("/a"), disk("/b"));
    addTopic("t", 12, 8, 0, "/a");
    assertEquals(List.of(48, 48), percentAfter(balance(small)));

    AutoBalancePolicy policy = new AutoBalancePolicy();
    policy.check(small, Set.of(), PlanLimits.DEFAULT);
    assertEquals(
        Map.of(0, "/a of broker 0 is more than 85% full"),
        policy.check(small, Set.of(), PlanLimits.DEFAULT));
    addTopic("t", 12, 4, 0, "/a");
    assertEquals(
        Map.of(0, "/b of broker 0 has less than half of its share of the data"),
        policy.check(small, Set.of(), PlanLimits.DEFAULT));
    assertEquals(
        List.of(24, 24),
        percentAfter(policy.plan(small, Set.of(0), Set.of(), PlanLimits.DEFAULT, 0)));
  }

  @Test
  void equallyFullBrokersOfUnequalSizeAreBalanced() {
    addBroker(0, disk("/a"));
    addBroker(1, disk("/a", 700 * GIB, 0, true));
    for (int i = 0; i < 80; i++) {
      put(small, "t", i, List.of(i < 10 ? 0 : 1), 2 * GIB, 0);
    }
    assertEquals(List.of(), balance(small));
  }

  @Test
  void brokersOfASmallRackBecomeEquallyFull() {
    small.brokers().putAll(brokers(4, 2).brokers());
    for (int id = 0; id < 4; id++) {
      setCapacity(small, id, (id == 0 ? 100 : 400) * GIB);
    }
    for (int i = 0; i < 40; i++) {
      put(small, "t", i, i % 2 == 0 ? List.of(0, 1) : List.of(3, 2), 4 * GIB, 0);
    }
    assertEquals(List.of(32, 20, 32, 20), percentAfter(balance(small)));
  }

  @Test
  void drainNeedsRoomOnOneOpenDisk() {
    addBroker(0, disk("/a"));
    addTopic("t", 1, 30, 0, "/a");
    Disk crowded = disk("/a", 100 * GIB, 60 * GIB, true);
    Disk cordoned = disk("/b", 100 * GIB, 0, false);
    addBroker(1, crowded, cordoned, disk("/c", 30 * GIB, 0, true));
    assertThrows(
        PlanException.class, () -> ReassignmentPlanner.drain(small, Set.of(0), PlanLimits.DEFAULT));
    addBroker(1, crowded, cordoned, disk("/c"));
    assertEquals(
        List.of(0, 60, 0, 30),
        percentAfter(ReassignmentPlanner.drain(small, Set.of(0), PlanLimits.DEFAULT)));
  }

  @Test
  void littleDataMovesAlthoughOtherFilesExceedTheLimit() {
    addBroker(0, disk("/a"));
    addBroker(1, disk("/a", 1000 * GIB, 900 * GIB, true));
    addTopic("t", 1, 1, 0, "/a");
    assertEquals(
        List.of(0, 90),
        percentAfter(ReassignmentPlanner.drain(small, Set.of(0), PlanLimits.DEFAULT)));
  }

  @Test
  void brokersOnOneCrowdedVolumeGetEqualShares() {
    for (int id = 0; id < 3; id++) {
      long foreign = (id == 0 ? 920 : 950) * GIB;
      addBroker(
          id, new Disk(List.of("/a"), List.of("/a"), 1000 * GIB, foreign, 0, Disk.Sharing.ALL));
    }
    addTopic("t", 30, 1, 0, "/a");
    assertEquals(
        0, RandomClusters.imbalance(small.after(balance(small)), ClusterLoad.Share::bytes));
    assertEquals(
        List.of(0, 30, 30),
        percentAfter(ReassignmentPlanner.drain(small, Set.of(0), PlanLimits.DEFAULT)));
  }

  @Test
  void brokerWithAnOfflineDirectoryIsLeftOutButCanBeDrained() {
    small.brokers().put(0, new Broker(0, null, true, List.of(disk("/a")), List.of("/b")));
    addBroker(1, disk("/a"));
    addBroker(2, disk("/a"));
    for (int i = 0; i < 6; i++) {
      put(small, "t", i, List.of(1, 0), GIB, 0);
    }
    assertEquals(List.of(), balance(small));
    assertEquals(6, ReassignmentPlanner.drain(small, Set.of(0), PlanLimits.DEFAULT).size());
  }

  @Test
  void disksOfUnknownSizeGetOnlyNewReplicas() {
    addBroker(
        0, disk("/a", ClusterLoad.UNLIMITED, 0, true), disk("/b", ClusterLoad.UNLIMITED, 0, true));
    addTopic("t", 4, 1, 0, "/a");
    assertEquals(List.of(), balance(small));
    addBroker(1, disk("/a"));
    addTopic("u", 1, 1, 1, "/a");
    assertEquals(
        Map.of(0, "/b"),
        ReassignmentPlanner.drain(small, Set.of(1), PlanLimits.DEFAULT).get(0).directories());
  }

  @Test
  void copiesToDisksThatMayBeOneCountAgainstEach() {
    addBroker(0, disk("/a"));
    addBroker(
        1,
        Stream.of("/a", "/b")
            .map(path ->
                new Disk(List.of(path), List.of(path), 100 * GIB, 0, 0, Disk.Sharing.UNKNOWN))
            .toArray(Disk[]::new));
    addTopic("t", 2, 45, 0, "/a");
    List<Move> moves = ReassignmentPlanner.drain(small, Set.of(0), PlanLimits.DEFAULT);
    assertEquals(1, new MoveScheduler(small, List.of(), Long.MAX_VALUE, LIMIT).next(moves).size());
  }

  @Test
  void moveBetweenDisksIsFollowedUntilAnotherToolCancelsIt() {
    addBroker(0, disk("/a"), disk("/b"));
    addTopic("t", 2, 40, 0, "/a");
    List<Move> moves = balance(small);
    MoveTracker tracker = new MoveTracker();
    tracker.add(moves);
    locate(small, moves.get(0).partition(), 0, "/a", "/b");
    tracker.update(small, Map.of(), 0, notice -> {});
    assertEquals(moves, tracker.active());
    assertEquals(List.of(), balance(small));

    addBroker(0, disk("/a"), disk("/b", 100 * GIB, 55 * GIB, true));
    assertEquals(
        Optional.of(0), new MoveScheduler(small, moves, GIB, LIMIT).fullTarget(moves.get(0), 0.9));

    locate(small, moves.get(0).partition(), 0, "/a", "/a");
    tracker.update(small, Map.of(), 0, notice -> {});
    assertThrows(PlanException.class, () -> tracker.update(small, Map.of(), 60_000, notice -> {}));
  }

  @Test
  void oldCopiesAreAwaitedOnlyWhileTheyTakeUpSpace() {
    DiskChange change = new DiskChange(0, disk("/a"), 96 * GIB, 48 * GIB);
    for (long left : List.of(48 * GIB, 0L)) {
      addBroker(0, disk("/a", 100 * GIB, left, true));
      assertEquals(left > 0, change.awaitsDeletion(small, 48 * GIB, LIMIT));
    }
  }
}
