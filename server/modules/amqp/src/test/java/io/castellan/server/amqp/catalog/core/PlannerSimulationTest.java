package io.castellan.server.amqp.catalog.core;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.catalog.core.NodeView.KafkaUse;
import io.castellan.server.amqp.catalog.core.PlannedCluster.Host;
import io.castellan.server.amqp.catalog.core.PlannedCluster.Log;
import io.castellan.server.amqp.catalog.core.TopicView.Kind;
import io.castellan.server.logs.ElectableLog.Tail;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.LongToIntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlannerSimulationTest {
  private static final int SEEDS = Seeds.count(12);

  /** Runs a scenario on settled clusters, with their nodes in a random order. */
  private static void simulate(int minSize, Scenario scenario) {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      try {
        PlannedCluster cluster =
            new PlannedCluster(random, minSize + seed % (8 - minSize), 1 + seed % 3);
        cluster.run(30);
        List<Host> hosts = new ArrayList<>(cluster.hosts);
        Collections.shuffle(hosts, random);
        scenario.run(cluster, hosts, random);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
  }

  private interface Scenario {
    void run(PlannedCluster cluster, List<Host> hosts, Random random);
  }

  /**
   * Waits for one decider that has nothing more to do, and for commits wherever a majority runs.
   */
  private static void assertSettles(PlannedCluster cluster) {
    cluster.run(130);
    assertTrue(cluster.now - cluster.lastChange > 25, "the changes go on");
    assertEquals(1, cluster.hosts.stream().filter(host -> host.decides).count());
    for (Log log : cluster.allLogs()) {
      long running = log.replicas.stream().filter(id -> cluster.hosts.get(id).running).count();
      assertTrue(
          2 * running <= log.replicas.size() || cluster.now - log.lastCommit < 25,
          () -> "no commits on " + log.placement());
    }
    assertTrue(
        cluster.now - cluster.allLogs().get(0).lastCommit < 25, "the definitions cannot change");
  }

  private static void assertSpread(PlannedCluster cluster, List<Host> hosts) {
    List<Integer> ids = hosts.stream().map(host -> host.id).toList();
    List<Log> logs = cluster.allLogs();
    assertEquals(Set.copyOf(ids), Set.copyOf(logs.get(0).replicas));
    for (Log log : logs.subList(1, logs.size())) {
      assertTrue(ids.containsAll(log.replicas));

      // A stream keeps extra replicas, which may be the operator's.
      assertTrue(log.replicas.size() >= Math.min(3, ids.size()));
    }
    for (Log log : requireNonNull(cluster.logs.get(Kind.QUORUM))) {
      assertEquals(Math.min(3, ids.size()), log.replicas.size());
      assertEquals(
          hosts.stream().map(host -> host.rack).distinct().count(),
          log.replicas.stream().map(id -> cluster.hosts.get(id).rack).distinct().count());
    }
  }

  @Test
  void aNodeInMaintenanceKeepsItsReplicasAndLeadsOnlyWhatNoOtherCan() {
    simulate(
        2,
        (cluster, hosts, random) -> {
          Host drained = hosts.get(0);
          List<Integer> leaders =
              requireNonNull(cluster.logs.get(Kind.QUORUM)).stream()
                  .map(log -> log.leader)
                  .toList();
          drained.maintenance = true;
          assertSettles(cluster);
          assertSpread(cluster, hosts);
          assertTrue(
              cluster.allLogs().stream()
                  .noneMatch(log -> log.leader == drained.id && log.replicas.size() > 1));

          hosts.forEach(host -> host.maintenance = true);
          assertSettles(cluster);
          hosts.forEach(host -> host.maintenance = false);
          assertSettles(cluster);
          assertEquals(
              leaders,
              requireNonNull(cluster.logs.get(Kind.QUORUM)).stream()
                  .map(log -> log.leader)
                  .toList());
        });
  }

  @Test
  void aStreamThatARunIsMovingIsNotReassignedForItsLeader() {
    simulate(
        4,
        (cluster, hosts, random) -> {
          Log stream = requireNonNull(cluster.logs.get(Kind.STREAM)).get(0);
          List<Integer> oldAndNew =
              Stream.concat(Stream.of(stream.leader), hosts.stream().map(host -> host.id))
                  .distinct()
                  .toList();
          stream.replicas = oldAndNew;
          cluster.balancing = true;
          cluster.hosts.get(stream.leader).maintenance = true;
          cluster.run(30);
          assertEquals(oldAndNew, stream.replicas);

          cluster.balancing = false;
          cluster.run(30);
          assertFalse(cluster.hosts.get(stream.leader).maintenance);
        });
  }

  @Test
  void balancesStreamsOverTheirEligibleInSyncReplicas() {
    Placement spread = new Placement(0, 0, List.of(0, 1, 2, 3), List.of(0, 1, 2));
    Placement alone = new Placement(0, 0, List.of(0), List.of(0));
    TopicView stream =
        new TopicView("s", Kind.STREAM, 3, 1, List.of(alone, spread, spread, spread), false);
    assertEquals(
        List.of(new StreamBalance.Move("s", 1, 1), new StreamBalance.Move("s", 2, 1)),
        StreamBalance.plan(List.of(stream), id -> id != 2));
  }

  @Test
  void randomFaultsLoseNothingAndLeaveABalancedCluster() {
    simulate(
        2,
        (cluster, hosts, random) -> {
          for (int i = 0; i < 30; i++) {
            Collections.shuffle(hosts, random);
            Host host = hosts.get(0);
            switch (random.nextInt(8)) {
              case 0 -> host.running = false;
              case 1 -> host.serving = false;
              case 2 -> host.pausedUntil = cluster.now + random.nextInt(40);
              case 3 -> cluster.cuts.add(Set.of(host.id, hosts.get(1).id));
              case 4 -> cluster.cuts.clear();
              case 5 -> host.cordoned = !host.cordoned;
              default -> cluster.reboot(host);
            }
            cluster.run(random.nextInt(15));
          }
          cluster.cuts.clear();
          hosts.forEach(host -> host.cordoned = false);
          hosts.forEach(cluster::start);
          assertSettles(cluster);
          assertSpread(cluster, hosts);
        });
  }

  @Test
  void anyMajorityWorksAfterAPowerCutAndCanForgetTheRest() {
    simulate(
        3,
        (cluster, hosts, random) -> {
          int majority = hosts.size() / 2 + 1;
          hosts.forEach(host -> host.running = false);
          cluster.run(10);
          hosts.subList(0, majority).forEach(cluster::reboot);
          assertSettles(cluster);
          assertTrue(cluster.recoveries > 0);
          for (Host lost : hosts.subList(majority, hosts.size())) {
            lost.member = null;
            cluster.run(20);
            assertTrue(
                cluster.allLogs().stream()
                    .noneMatch(log -> log.leader >= 0 && log.replicas.contains(lost.id)));
          }
        });
  }

  @Test
  void leadersLeaveACutLinkAndNoRunEnds() {
    simulate(
        3,
        (cluster, hosts, random) -> {
          Set<Integer> cut = Set.of(hosts.get(0).id, hosts.get(1).id);
          cluster.cuts.add(cut);
          assertSettles(cluster);
          assertTrue(cluster.allLogs().stream().noneMatch(log -> cut.contains(log.leader)));
          assertTrue(hosts.stream().noneMatch(host -> requireNonNull(host.member).hasEnded()));
        });
  }

  @Test
  void onlyALongPauseEndsARun() {
    simulate(
        3,
        (cluster, hosts, random) -> {
          hosts.get(0).pausedUntil = cluster.now + 25;
          cluster.run(40);
          hosts.get(1).pausedUntil = cluster.now + 45;
          assertSettles(cluster);
          assertEquals(
              List.of(hosts.get(1)),
              hosts.stream().filter(host -> requireNonNull(host.member).hasEnded()).toList());
        });
  }

  @Test
  void aBrokerWhoseServerIsStoppedLosesItsLeaders() {
    simulate(
        2,
        (cluster, hosts, random) -> {
          cluster.hosts.get(0).serving = false;
          assertSettles(cluster);
          cluster.logs.forEach((kind, logs) ->
              assertTrue(kind == Kind.STREAM || logs.stream().noneMatch(log -> log.leader == 0)));
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"cordoned", "drained", "unregistered", "unused and stopped"})
  void aRetiredBrokerLosesItsReplicas(String how) {
    simulate(
        4,
        (cluster, hosts, random) -> {
          Host retired = hosts.remove(0);
          retired.cordoned = how.equals("cordoned");
          retired.unregistered = how.equals("unregistered");
          retired.use =
              switch (how) {
                case "drained" -> KafkaUse.DRAINED;
                case "unused and stopped" -> KafkaUse.UNUSED;
                default -> KafkaUse.USED;
              };
          retired.running = !retired.unregistered && !how.endsWith("stopped");
          cluster.run(80);
          assertEquals(retired.running, retired.member != null);
          assertSettles(cluster);
          assertSpread(cluster, hosts);
        });
  }

  @Test
  void aLogThatWasWipedHasNoVote() {
    Tail behind = new Tail(5, 3, 500, 500, true);
    assertEquals(1, MajorityElection.safeWinner(Map.of(1, behind, 2, behind), 3, 2));
    assertEquals(
        -1, MajorityElection.safeWinner(Map.of(1, behind, 2, new Tail(5, 3, 10, 10, false)), 3, 2));
    assertEquals(-1, MajorityElection.safeWinner(Map.of(1, behind, 2, behind), 3, 1));
  }

  @Test
  void anUncommittedLaterEpochDoesNotOverruleADivergedStream() {
    LongToIntFunction epochAt = offset -> offset < 10 ? 1 : 2;
    Tail uncommitted = new Tail(5, 2, 12, 8, true);
    Tail diverged = new Tail(5, 1, 13, 8, true);
    assertFalse(MajorityElection.covers(uncommitted, epochAt, diverged));
    assertTrue(MajorityElection.covers(uncommitted, epochAt, uncommitted));
    assertTrue(MajorityElection.covers(uncommitted, epochAt, new Tail(5, 1, 10, 8, true)));
    assertTrue(MajorityElection.covers(new Tail(5, 2, 12, 11, true), epochAt, diverged));
  }

  @Test
  void aLongerLogWithDamageDoesNotWin() {
    Tail whole = new Tail(5, 3, 500, 500, true);
    assertEquals(
        2,
        MajorityElection.safeWinner(
            Map.of(1, new Tail(5, 3, 501, 500, false), 2, whole, 3, whole), 3, 2));
  }

  @Test
  void aLogWhoseRecordsWereAllConsumedBeatsAnOlderOne() {
    assertEquals(
        2,
        MajorityElection.winner(
            Map.of(1, new Tail(5, 3, 500, 500, true), 2, new Tail(5, -1, 900, 900, true))));
  }

  @Test
  void theNodesOfARackShareItsReplicas() {
    IntFunction<String> rack = List.of("x", "y", "z", "z")::get;
    Map<Integer, Integer> replicas = new HashMap<>();
    for (int partition = 0; partition < 6; partition++) {
      RackSpread.fill(List.of(), RackSpread.rotate(List.of(0, 1, 2, 3), partition, rack), 3, rack)
          .forEach(id -> replicas.merge(id, 1, Integer::sum));
    }
    assertEquals(Map.of(0, 6, 1, 6, 2, 3, 3, 3), replicas);
  }
}
