package io.castellan.server.kafka.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.controller.core.LinkFault;
import io.castellan.server.kafka.raft.core.SimulatedQuorum.Member;
import io.castellan.server.simulation.DiscreteEventSimulation;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs quorums under random faults. {@link RaftInvariants} must hold after every event, and once
 * the faults end every node must catch up with a new record. More seeds: {@code
 * -Dcastellan.seeds=N}.
 */
class RaftSimulationTest {
  private static final int SEEDS = Integer.getInteger("castellan.seeds", 8);
  private static final int FAULTS = 60;

  enum Scenario {
    /** Static voters that lose their disks, some of them without pre-votes. */
    STATIC,
    /** Static voters that become dynamic, and then change. */
    UPGRADE,
    /** A single voter to which others are added, and from which any is removed. */
    DYNAMIC,
    /** Dynamic voters that lose their disks and join again by themselves. */
    AUTO_JOIN
  }

  @ParameterizedTest
  @EnumSource
  void staysSafeAndRecovers(Scenario scenario) {
    int elections = 0;
    int truncations = 0;
    int installs = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      SimulatedQuorum quorum = new Run(scenario, seed, true).play();
      elections += quorum.invariants.elections();
      for (Member member : quorum.members.values()) {
        truncations += member.disk.truncations;
        installs += member.disk.installs;
      }
    }
    assertTrue(
        elections > 3 * SEEDS && truncations > 0 && installs > 0, "the faults were too mild");
  }

  /** The links of one voter drop, reject or work in one direction, and stay that way. */
  @ParameterizedTest
  @CsvSource({"0, 1", "1, 0", "1, 2"})
  void aConnectedMajorityCommitsAgainAndKeepsALeaderThatItReaches(int victim, int other) {
    for (long seed = 1; seed <= SEEDS; seed++) {
      for (LinkFault relative : LinkFault.all(victim, other).toList()) {
        int voters = seed % 2 == 0 ? 5 : 3;
        SimulatedQuorum quorum = new SimulatedQuorum(seed, voters, voters, false);
        quorum.startAll();
        quorum.sim.runFor(quorum.sim.between(2000, 3000));
        int first = quorum.awaitLeader(0, 0).id;
        int elections = quorum.invariants.elections();
        LinkFault fault =
            new LinkFault(
                relative.shape(),
                relative.rejects(),
                (first + victim - 1) % voters + 1,
                (first + other - 1) % voters + 1);
        quorum.links = fault;
        quorum.sim.runFor(3 * SimulatedQuorum.FETCH_TIMEOUT_MS);

        long fetching =
            quorum.members.keySet().stream().filter(id -> fault.allows(id, first)).count();
        for (int round = 0; round < 5; round++) {
          Member leader = quorum.awaitLeader(0, 0);
          quorum.append(leader);
          long end = leader.running().log.end().offset();
          quorum.sim.runUntil(
              "a commit under " + fault, 100, () -> leader.running().committedOffset() >= end);
          quorum.sim.runFor(SimulatedQuorum.FETCH_TIMEOUT_MS);
        }
        assertEquals(
            2 * fetching > voters,
            quorum.invariants.elections() == elections,
            "seed " + seed + ", " + fault);
      }
    }
  }

  /** Checks the simulation itself, and that {@link RejoinGuard} is needed. */
  @Test
  void aWipedVoterThatVotesAtOnceBreaksAnInvariant() {
    AssertionError violation =
        assertThrows(
            AssertionError.class,
            () -> {
              for (long seed = 1; seed <= 200; seed++) {
                new Run(Scenario.STATIC, seed, false).play();
              }
            });
    assertTrue(
        String.valueOf(violation.getCause()).matches(".*(safety|completeness|matching).*"),
        violation::getMessage);
  }

  private static final class Run {
    private final Scenario scenario;
    private final boolean detectsLoss;
    private final SimulatedQuorum quorum;
    private final DiscreteEventSimulation sim;

    /** A wiped node stays down until its old votes and fetches have arrived or expired. */
    private int replacing;

    Run(Scenario scenario, long seed, boolean detectsLoss) {
      this.scenario = scenario;
      this.detectsLoss = detectsLoss;
      int voters = scenario == Scenario.DYNAMIC ? 1 : seed % 3 == 0 ? 5 : 3;
      quorum =
          new SimulatedQuorum(
              seed,
              voters,
              scenario == Scenario.AUTO_JOIN ? voters : Math.max(voters + 1, 4),
              scenario == Scenario.DYNAMIC || scenario == Scenario.AUTO_JOIN);
      sim = quorum.sim;
      quorum.autoJoin = scenario == Scenario.AUTO_JOIN;
      quorum.member(1).lacksPreVote = scenario == Scenario.STATIC && seed % 2 == 0;
    }

    SimulatedQuorum play() {
      quorum.faultRate = 0.02;
      quorum.startAll();
      for (int i = 0; i < FAULTS; i++) {
        for (int j = sim.random().nextInt(4); j >= 0; j--) {
          sim.runFor(sim.between(0, sim.chance(0.3) ? 1500 : 30));
          quorum.members.values().forEach(quorum::append);
          sim.runFor(sim.between(0, 6));
        }
        changeVoters();
        injectFault();
      }
      sim.runUntil("the replaced disk is in place", 10_000, () -> replacing == 0);
      quorum.faultRate = 0;
      heal();
      quorum.members.values().forEach(member -> member.crashAtNextFsync = false);
      quorum.startAll();
      sim.runFor(10_000);
      awaitProgress();
      return quorum;
    }

    private void awaitProgress() {
      Member leader = quorum.awaitLeader(0, 20_000);
      quorum.append(leader);
      long endOffset = leader.running().log.end().offset();
      // An observer that has seen the epoch of a failed election follows only the next leader.
      sim.runUntil(
          "every node has the last record",
          30_000,
          () ->
              quorum.members.values().stream()
                  .map(Member::running)
                  .allMatch(node ->
                      (node.committedOffset() >= endOffset && !node.rejoin.isActive())
                          || (!leader.running().voters().contains(node.config.self())
                              && node.epoch() > leader.running().epoch())));
    }

    private Member anyMember() {
      return quorum.member(1 + sim.random().nextInt(quorum.members.size()));
    }

    private void changeVoters() {
      Member leader = quorum.leader();
      Member member = anyMember();
      if (leader == null || scenario == Scenario.STATIC || scenario == Scenario.AUTO_JOIN) {
        return;
      }
      leader.run(node -> node.upgrade(node.epoch(), 1, false));
      quorum.ask(
          leader,
          sim.chance(0.7)
              ? new RaftRequest.AddVoter(
                  member.key, SimulatedQuorum.endpoints(member.id), 2000, true)
              : new RaftRequest.RemoveVoter(member.key));
      sim.runFor(sim.between(0, 20));
    }

    private void injectFault() {
      Member leader = quorum.leader();
      Member member = leader != null && sim.chance(0.4) ? leader : anyMember();
      switch (sim.random().nextInt(14)) {
        case 0 -> member.kill();
        case 1 -> member.crashAtNextFsync = true;
        case 2 -> quorum.isolate(member.id);
        case 3 -> quorum.cut.add(List.of(member.id, anyMember().id));
        case 4 -> member.run(node -> node.resign(node.epoch(), sim.nowMs()));
        case 5 -> member.run(node -> takeSnapshot(node, member.disk));
        case 6 -> loseData(member);
        case 7 -> member.diskFullUntilMs = sim.nowMs() + sim.between(1, 3000);
        case 8, 9 -> heal();
        case 10 -> quorum.rejected.add(List.of(anyMember().id, member.id));
        default ->
            quorum.members.values().stream().filter(m -> m.id != replacing).forEach(Member::start);
      }
    }

    private void heal() {
      quorum.cut.clear();
      quorum.rejected.clear();
    }

    private void takeSnapshot(RaftNode node, MemoryStorage disk) {
      if (node.committedOffset() > disk.snapshot.offset()) {
        disk.takeSnapshot(node.log, node.committedOffset(), sim.chance(0.3));
      }
    }

    /** One node at a time may lose data. More is beyond what any majority can guarantee. */
    private void loseData(Member member) {
      Member leader = quorum.leader();
      boolean whole =
          leader != null
              && !leader.running().isVoterChangePending()
              && quorum.members.values().stream()
                  .allMatch(m ->
                      m.disk.loss == DataLoss.NONE
                          && (!quorum.autoJoin || leader.running().voters().contains(m.key)));
      if (!whole || replacing != 0 || (scenario != Scenario.STATIC && !quorum.autoJoin)) {
        return;
      }
      member.kill();
      if (sim.chance(0.25)) {
        member.disk.election = ElectionState.of(0);
        member.disk.loss = DataLoss.VOTE;
      } else {
        member.wipe(sim.chance(0.5));
      }
      member.disk.loss = detectsLoss ? member.disk.loss : DataLoss.NONE;
      replacing = member.id;
      sim.after(2000 + SimulatedQuorum.MAX_DELAY_MS, () -> replacing = 0);
    }
  }
}
