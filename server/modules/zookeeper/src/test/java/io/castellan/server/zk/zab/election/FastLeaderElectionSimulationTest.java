package io.castellan.server.zk.zab.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.FaultInjector;
import io.castellan.server.zk.zab.quorum.HierarchicalQuorumVerifier;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import io.castellan.server.zk.zab.quorum.MajorityQuorumVerifier;
import io.castellan.testing.Seeds;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FastLeaderElectionSimulationTest {
  private static final int SEEDS = Seeds.count(150);
  private static final long FAULT_PHASE_MS = 20_000;
  private static final long QUIET_MS = 5_000;

  @ParameterizedTest
  @CsvSource({"3, 0", "5, 0", "3, 2", "5, 1"})
  void electsStableLeaderAfterRandomFaults(int voters, int observers) {
    int results = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedElectionCluster cluster =
          new SimulatedElectionCluster(seed, majority(voters), observers);
      cluster.servers.forEach(server ->
          server.save(cluster.simulation.between(0, 2), cluster.simulation.between(0, 3)));
      FaultInjector faultInjector = cluster.faultInjector();
      cluster.startAll();
      faultInjector.start();
      cluster.simulation.runFor(FAULT_PHASE_MS);
      faultInjector.stop();
      long leader = cluster.awaitLeader();
      cluster.simulation.runFor(QUIET_MS);
      assertEquals(
          leader,
          cluster.awaitLeader(),
          "the leader must not change once faults stop, seed " + seed);
      results += cluster.recorder.resultCount;
    }
    assertTrue(
        results > 2 * voters * SEEDS,
        results + " election results: the faults caused too few elections");
  }

  /**
   * Checks the simulation itself: if a vote carries a zxid that no server has, the simulation must
   * fail and report its random seed.
   */
  @Test
  void simulationInvariantFailsWhenVoteWithForgedZxidIsInjected() {
    AssertionError found =
        assertThrows(
            AssertionError.class,
            () -> {
              for (long seed = 1; seed <= 150; seed++) {
                SimulatedElectionCluster cluster =
                    new SimulatedElectionCluster(seed, majority(3), 0);
                cluster.startAll();
                ElectionMessage forged = new ElectionMessage(PeerState.LOOKING, 3, 77, 1, 0, 2, "");
                cluster.links.send(3, 1, new SimulatedElectionPeer.Notification(forged));
                cluster.awaitLeader();
              }
            });
    assertTrue(
        String.valueOf(found.getMessage()).matches("(?s)seed \\d+ at \\d+ ms: server 1 votes.*"),
        found.getMessage());
  }

  @Test
  void serverTwoBecomesLeaderWhenThreeServersStartOneByOne() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedElectionCluster cluster = new SimulatedElectionCluster(seed, majority(3), 0);
      for (int id = 1; id <= 3; id++) {
        cluster.server(id).host.start();
        cluster.simulation.runFor(3000);
      }
      assertEquals(2, cluster.awaitLeader(), "seed " + seed);
    }
  }

  @Test
  void electsServerWithMostRecentLogWhenAllStartTogether() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedElectionCluster cluster = new SimulatedElectionCluster(seed, majority(5), 0);
      Vote best = Vote.NONE;
      for (SimulatedElectionPeer server : cluster.servers) {
        long epoch = cluster.simulation.between(0, 2);
        long zxid = cluster.simulation.between(0, 2);
        server.save(epoch, zxid);
        Vote vote = new Vote(server.host.id(), zxid, epoch);
        // If two servers have equally recent logs, the one with the higher ID, which this loop
        // visits later, wins.
        best = NoVoteForOlderLogInvariant.BY_LOG.compare(vote, best) >= 0 ? vote : best;
      }
      cluster.startAll();
      assertEquals(best.leader(), cluster.awaitLeader(), "seed " + seed);
    }
  }

  @Test
  void serverWithHigherIdThatStartsLateFollowsExistingLeader() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedElectionCluster cluster = new SimulatedElectionCluster(seed, majority(5), 1);
      for (int id : new int[] {1, 2, 3, 6}) {
        cluster.server(id).host.start();
      }
      long leader = cluster.awaitLeader();
      assertEquals(3, leader);
      assertEquals(PeerState.OBSERVING, state(cluster, 6));
      cluster.server(5).host.start();
      cluster.simulation.runUntil(
          "server 5 follows the leader", 1000, () -> cluster.server(5).leader() == 3);
      cluster.simulation.runFor(QUIET_MS);
      assertEquals(3, cluster.awaitLeader(), "seed " + seed);
    }
  }

  @Test
  void electsNewLeaderAfterLeaderCrash() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedElectionCluster cluster = new SimulatedElectionCluster(seed, majority(3), 1);
      cluster.startAll();
      long first = cluster.awaitLeader();
      cluster.server((int) first).host.crash();
      cluster.simulation.runUntil("a new leader is established", 10_000, cluster::hasStableLeader);
      cluster.server((int) first).host.start();
      cluster.simulation.runFor(QUIET_MS);
      assertNotEquals(first, cluster.awaitLeader(), "seed " + seed);
    }
  }

  @Test
  void electsNoLeaderWithoutQuorum() {
    SimulatedElectionCluster cluster = new SimulatedElectionCluster(1, majority(5), 2);
    for (int id : new int[] {4, 5, 6, 7}) {
      cluster.server(id).host.start();
    }
    cluster.simulation.runFor(100_000);
    assertEquals(0, cluster.recorder.resultCount);
  }

  @Test
  void ignoresVotesOfServersThatLostTheirData() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedElectionCluster cluster = new SimulatedElectionCluster(seed, majority(3), 0);
      cluster.server(2).save(0, -1);
      cluster.server(3).save(0, -1);
      cluster.startAll();
      cluster.simulation.runFor(20_000);
      assertEquals(0, cluster.recorder.resultCount, "one server with data is not a quorum");
      cluster.server(2).host.crash();
      cluster.server(2).save(0, 0);
      cluster.server(2).host.start();
      assertEquals(
          2, cluster.awaitLeader(), "two servers with data are a quorum, and the third follows");
    }
  }

  @Test
  void doesNotExchangeVotesForeverWithServerThatIsNotInConfig() {
    FastLeaderElectionCandidate threeVoterState =
        new FastLeaderElectionCandidate(majority(3), 0, 0, 0, 0, false, "");
    FastLeaderElectionCandidate fourVoterState =
        new FastLeaderElectionCandidate(majority(4), 0, 0, 0, 0, false, "");
    FastLeaderElection server1 =
        new FastLeaderElection(1, threeVoterState, FastLeaderElectionTimeouts.DEFAULT);
    FastLeaderElection server4 =
        new FastLeaderElection(4, fourVoterState, FastLeaderElectionTimeouts.DEFAULT);
    server1.lookForLeader(threeVoterState, 0);
    server4.lookForLeader(fourVoterState, 0);
    // Server 4 moves to election round 2. Server 1 does not adopt that round, because server 4 is
    // not in its config.
    Deque<OutboundNotification> toServer1 = new ArrayDeque<>();
    server4.lookForLeader(fourVoterState, 0).notifications().stream()
        .filter(notification -> notification.to() == 1)
        .forEach(toServer1::add);
    int exchanged = 0;
    while (!toServer1.isEmpty() && exchanged < 1000) {
      exchanged++;
      for (OutboundNotification response :
          server1.onMessage(4, toServer1.remove().message(), 0).notifications()) {
        server4.onMessage(1, response.message(), 0).notifications().stream()
            .filter(notification -> notification.to() == 1)
            .forEach(toServer1::add);
      }
    }
    assertEquals(2, exchanged);
  }

  @Test
  void neverElectsServerWithWeightZero() {
    JointQuorumVerifier quorumVerifier =
        JointQuorumVerifier.of(
            new HierarchicalQuorumVerifier(
                Map.of(1L, 1L, 2L, 1L, 3L, 1L), Map.of(1L, 1L, 2L, 1L, 3L, 0L)));
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedElectionCluster cluster = new SimulatedElectionCluster(seed, quorumVerifier, 0);
      cluster.server(3).save(9, 9);
      cluster.startAll();
      assertEquals(2, cluster.awaitLeader(), "seed " + seed);
    }
  }

  @Test
  void singleVoterElectsItself() {
    SimulatedElectionCluster cluster = new SimulatedElectionCluster(1, majority(1), 0);
    cluster.startAll();
    assertEquals(1, cluster.awaitLeader());
  }

  private static PeerState state(SimulatedElectionCluster cluster, int id) {
    return Objects.requireNonNull(cluster.server(id).election()).state();
  }

  private static JointQuorumVerifier majority(int voters) {
    Set<Long> ids = LongStream.rangeClosed(1, voters).boxed().collect(Collectors.toSet());
    return JointQuorumVerifier.of(new MajorityQuorumVerifier(ids));
  }
}
