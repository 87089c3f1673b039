package io.castellan.server.kafka.raft.core;

import static io.castellan.server.kafka.raft.core.SimulatedQuorum.FETCH_TIMEOUT_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.raft.core.SimulatedQuorum.Member;
import io.castellan.server.logging.LoggerCapture;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Single stories of a quorum on a network without random faults. Times are virtual. */
class RaftNodeTest {
  private SimulatedQuorum quorum = new SimulatedQuorum(1, 3, 4, false);

  /** Starts every node, and returns the leader once all of them fetch from it. */
  private Member form() {
    quorum.startAll();
    quorum.awaitLeader(0, 500);
    quorum.sim.runFor(1000);
    return quorum.awaitLeader(0, 0);
  }

  private Member follower(Member leader, int index) {
    return quorum.member((leader.id + index) % 3 + 1);
  }

  private ErrorCode ask(Member member, RaftRequest request) {
    List<RaftResponse> responses = quorum.ask(member, request);
    quorum.sim.runUntil("a response", 5000, () -> !responses.isEmpty());
    return responses.get(0).error();
  }

  private static RaftRequest add(ReplicaKey key) {
    return new RaftRequest.AddVoter(key, SimulatedQuorum.endpoints(key.id()), 2000, true);
  }

  @Test
  void aSingleVoterLeadsAtOnceAndNeedsNoTimer() {
    quorum = new SimulatedQuorum(1, 1, 1, false);
    quorum.startAll();
    assertFalse(quorum.awaitLeader(0, 0).hasTimer());
  }

  @Test
  void twoOfThreeNewVotersFormACluster() {
    quorum.member(1).start();
    quorum.sim.runFor(10_000);
    assertEquals(0, quorum.member(1).running().epoch());
    quorum.member(3).start();
    quorum.awaitLeader(0, 200);
  }

  @Test
  void aStaticLeaderIsNamedWithAllItsListeners() {
    Member leader = form();
    for (Member asked : List.of(leader, follower(leader, 0))) {
      assertEquals(
          SimulatedQuorum.endpoints(leader.id),
          quorum.ask(asked, new RaftRequest.Describe()).get(0).leaderEndpoints());
    }
  }

  @Test
  void aDeadLeaderIsReplacedWithoutWaitingForATimeout() {
    Member leader = form();
    int epoch = leader.running().epoch();
    leader.kill();
    Member next = quorum.awaitLeader(epoch, 100);
    assertEquals(epoch + 1, next.running().epoch());
    RaftNode observer = quorum.member(4).running();
    quorum.sim.runUntil("the observer follows", 150, () -> observer.leader().leaderId() == next.id);
  }

  /** So it is with Apache Kafka's followers, which notice nothing until their fetch timeout. */
  @Test
  void aDeadLeaderIsReplacedOnceTheOtherVoterNoLongerBelievesInIt() {
    Member leader = form();
    int epoch = leader.running().epoch();
    quorum.cut.add(List.of(leader.id, follower(leader, 0).id));
    leader.kill();
    quorum.sim.runFor(FETCH_TIMEOUT_MS - 600);
    assertEquals(epoch, follower(leader, 1).running().epoch());
    quorum.awaitLeader(epoch, 700);
  }

  @Test
  void aDeadLeaderIsReplacedAtOnceWithTheVoteOfAVoterWithoutPreVotes() {
    Member leader = form();
    int epoch = leader.running().epoch();
    follower(leader, 0).lacksPreVote = true;
    quorum.cut.add(List.of(leader.id, follower(leader, 0).id));
    leader.kill();
    assertEquals(follower(leader, 1), quorum.awaitLeader(epoch, 150));
  }

  @Test
  void withoutEarlyFailoverADeadLeaderIsReplacedAfterTheFetchTimeout() {
    quorum.earlyFailover = false;
    Member leader = form();
    int epoch = leader.running().epoch();
    leader.kill();
    quorum.sim.runFor(FETCH_TIMEOUT_MS - 600);
    assertEquals(epoch, follower(leader, 0).running().epoch());
    quorum.awaitLeader(epoch, 1000);
  }

  @Test
  void aSilentLeaderIsReplacedAfterTheFetchTimeoutAndResigns() {
    Member leader = form();
    int epoch = leader.running().epoch();
    quorum.isolate(leader.id);
    quorum.sim.runFor(FETCH_TIMEOUT_MS - 600);
    assertEquals(leader, quorum.leader());
    quorum.awaitLeader(epoch, 1000);
    quorum.sim.runUntil("it resigns", FETCH_TIMEOUT_MS, () -> !leader.running().isLeader());
  }

  @Test
  void votersWithoutPreVotesElectAfterTheFetchTimeoutAndAreNotDisturbedByARestart() {
    quorum.members.values().forEach(member -> member.lacksPreVote = true);
    quorum.startAll();
    quorum.awaitLeader(0, 5 * FETCH_TIMEOUT_MS);
    quorum.sim.runFor(1000);
    Member leader = quorum.awaitLeader(0, 0);
    int epoch = leader.running().epoch();
    follower(leader, 0).kill();
    follower(leader, 0).start();
    quorum.sim.runFor(10_000);
    assertEquals(epoch, leader.running().epoch());
    quorum.isolate(leader.id);
    quorum.awaitLeader(epoch, 3 * FETCH_TIMEOUT_MS);
  }

  @Test
  void aLeaderThatStopsHandsOverToTheVoterWithTheLongestLog() {
    Member leader = form();
    int epoch = leader.running().epoch();
    quorum.cut.add(List.of(leader.id, follower(leader, 0).id));
    quorum.append(leader);
    quorum.sim.runFor(50);
    quorum.cut.clear();
    leader.run(node -> node.stop(quorum.sim.nowMs()));
    assertFalse(leader.running().isHandedOver());
    assertEquals(follower(leader, 1), quorum.awaitLeader(epoch, 50));
    quorum.sim.runUntil("the old leader may exit", 50, leader.running()::isHandedOver);
  }

  @Test
  void aNodeThatWasFrozenForLongCatchesUpSoon() {
    Member leader = form();
    for (Member frozen : List.of(follower(leader, 0), quorum.member(4))) {
      quorum.isolate(frozen.id); // Its fetch in flight fails.
      quorum.sim.runFor(20);
      frozen.frozenUntilMs = quorum.sim.nowMs() + 60_000;
      quorum.append(leader);
      quorum.sim.runFor(60_000);
      quorum.cut.clear();
      quorum.sim.runUntil(
          "it catches up",
          3 * FETCH_TIMEOUT_MS,
          () -> frozen.running().log.end().equals(leader.running().log.end()));
    }
  }

  @Test
  void anIsolatedFollowerDoesNotDisturbTheLeaderWhenItReturns() {
    Member leader = form();
    int epoch = leader.running().epoch();
    quorum.isolate(follower(leader, 0).id);
    quorum.sim.runFor(20_000);
    assertFalse(follower(leader, 0).running().hasQuorum());
    assertTrue(leader.running().hasQuorum());
    quorum.cut.clear();
    quorum.sim.runFor(5000);
    assertTrue(follower(leader, 0).running().hasQuorum());
    assertEquals(leader.running().leader(), follower(leader, 0).running().leader());
    assertEquals(epoch, leader.running().epoch());
  }

  @Test
  void aFirewallThatRejectsOneFollowerCausesNoElection() {
    Member leader = form();
    int elections = quorum.invariants.elections();
    Member shutOut = follower(leader, 0);
    quorum.rejected.add(List.of(shutOut.id, leader.id));
    quorum.sim.runFor(60_000);
    assertEquals(elections, quorum.invariants.elections());
    quorum.awaitLeader(0, 0);
  }

  @Test
  void aWipedVoterDoesNotElectANodeThatLacksCommittedRecords() {
    Member leader = form();
    Member lagging = follower(leader, 0);
    Member wiped = follower(leader, 1);
    lagging.kill();
    quorum.append(leader);
    quorum.sim.runFor(100);
    long committed = quorum.invariants.committedOffset();
    leader.kill();
    wiped.kill();
    wiped.wipe(false);
    lagging.start();
    wiped.start();
    quorum.sim.runFor(30_000);
    assertNull(quorum.leader());

    leader.start();
    assertEquals(leader, quorum.awaitLeader(0, 5000));
    quorum.sim.runUntil("it rejoins", 2000, () -> wiped.disk.loss == DataLoss.NONE);
    assertTrue(wiped.running().committedOffset() >= committed);
    int epoch = leader.running().epoch();
    leader.kill();
    quorum.awaitLeader(epoch, 200);
  }

  @Test
  void aNodeVotesOnceInAnEpochEvenAcrossARestart() {
    Member voter = follower(form(), 0);
    quorum.isolate(voter.id);
    OffsetAndEpoch logEnd = voter.running().log.end();
    List<RaftResponse> first =
        quorum.ask(
            voter, new RaftRequest.Vote(9, ReplicaKey.of(7), ReplicaKey.of(-1), logEnd, false));
    voter.kill();
    voter.start();
    List<RaftResponse> second =
        quorum.ask(
            voter, new RaftRequest.Vote(9, ReplicaKey.of(8), ReplicaKey.of(-1), logEnd, false));
    assertEquals(RaftResponse.Flag.VOTE_GRANTED, first.get(0).body());
    assertEquals(RaftResponse.Flag.EMPTY, second.get(0).body());
    ReplicaKey otherDisk = new ReplicaKey(voter.id, new Uuid(9, 9));
    assertEquals(
        ErrorCode.INVALID_VOTER_KEY,
        ask(voter, new RaftRequest.Vote(10, ReplicaKey.of(8), otherDisk, logEnd, false)));
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        ask(
            voter,
            new RaftRequest.Vote(Integer.MAX_VALUE, ReplicaKey.of(8), voter.key, logEnd, false)));
  }

  @Test
  void staticVotersAreUpgradedOnceAllOfThemHaveReported() {
    quorum.member(1).start();
    quorum.member(2).start();
    Member leader = quorum.awaitLeader(0, 500);
    RaftNode node = leader.running();
    quorum.sim.runFor(1000);
    assertEquals(ErrorCode.UNSUPPORTED_VERSION, ask(leader, add(quorum.member(4).key)));
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, node.upgrade(node.epoch(), 1, false).error());

    quorum.startAll();
    quorum.sim.runFor(2000);
    leader.run(_ -> assertTrue(node.upgrade(node.epoch(), 1, false).isOk()));
    quorum.sim.runFor(100);
    assertEquals(
        List.of(quorum.member(1).key, quorum.member(2).key, quorum.member(3).key),
        quorum.member(4).running().voters().voters().stream().map(Voter::key).toList());
    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, node.upgrade(node.epoch(), 0, false).error());
    assertEquals(ErrorCode.NONE, ask(leader, add(quorum.member(4).key)));
  }

  @Test
  void votersAreAddedAndTheLeaderRemovesItself() {
    quorum = new SimulatedQuorum(1, 1, 3, true);
    Member first = form();
    assertEquals(ErrorCode.VOTER_NOT_FOUND, ask(first, new RaftRequest.RemoveVoter(first.key)));
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, ask(first, add(new ReplicaKey(2, new Uuid(9, 9)))));
    assertEquals(ErrorCode.INVALID_REQUEST, ask(first, add(ReplicaKey.of(2))));
    assertEquals(ErrorCode.NONE, ask(first, add(quorum.member(2).key)));
    assertEquals(ErrorCode.DUPLICATE_VOTER, ask(first, add(quorum.member(2).key)));
    assertEquals(
        ErrorCode.NOT_LEADER_OR_FOLLOWER, ask(quorum.member(2), add(quorum.member(3).key)));
    assertEquals(ErrorCode.NONE, ask(first, add(quorum.member(3).key)));

    int epoch = first.running().epoch();
    assertEquals(ErrorCode.NONE, ask(first, new RaftRequest.RemoveVoter(first.key)));
    Member next = quorum.awaitLeader(epoch, 200);
    assertNotEquals(first, next);
    assertEquals(List.of(2, 3), next.running().voters().ids());
    quorum.sim.runFor(1000);
    assertEquals("observer", first.running().stateName());
  }

  @Test
  void aNewObserverMayVoteBeforeTheLeaderKnowsItsName() {
    quorum = new SimulatedQuorum(1, 1, 2, true);
    quorum.startAll();
    Member observer = quorum.member(2);
    RejoinGuard rejoin = observer.running().rejoin;
    assertTrue(rejoin.isActive());
    quorum.sim.runUntil("a fetch by name", 5000, () -> rejoin.fetchKey().equals(observer.key));
    // That fetch lets the leader add it as a voter, and its response may never arrive.
    assertTrue(rejoin.mayVoteFor(observer.running().log.end()));
  }

  @Test
  void aControllerWithANewDiskReplacesItsOldEntry() {
    quorum = new SimulatedQuorum(1, 3, 3, true);
    quorum.autoJoin = true;
    Member leader = form();
    Member replaced = follower(leader, 0);
    replaced.kill();
    replaced.wipe(true);
    replaced.start();
    quorum.sim.runUntil(
        "it is a voter", 5000, () -> leader.running().voters().contains(replaced.key));
  }

  @Test
  void theOnlyVoterWithALogIsElectedOnceAllAreRunning() {
    Member keeper = form();
    quorum.append(keeper);
    quorum.sim.runFor(100);
    quorum.members.values().forEach(Member::kill);
    follower(keeper, 0).wipe(false);
    follower(keeper, 1).wipe(false);
    keeper.start();
    follower(keeper, 0).start();
    quorum.sim.runFor(30_000);
    assertNull(quorum.leader());

    follower(keeper, 1).start();
    assertEquals(keeper, quorum.awaitLeader(0, 6000));
    quorum.sim.runUntil(
        "all are full voters",
        2000,
        () ->
            quorum.members.values().stream().allMatch(member -> member.disk.loss == DataLoss.NONE));
  }

  @Test
  void aWipedMajorityElectsTheBetterOfTheRemainingLogs() {
    for (long seed = 1; seed <= 30; seed++) {
      quorum = new SimulatedQuorum(seed, 5, 5, false);
      Member keeper = form();
      Member lagging = quorum.member(keeper.id % 5 + 1);
      lagging.kill();
      quorum.append(keeper);
      quorum.sim.runFor(100);
      quorum.members.values().forEach(Member::kill);
      quorum.sim.runFor(100);
      for (Member member : quorum.members.values()) {
        if (member != keeper && member != lagging) {
          member.wipe(false);
          member.disk.loss = DataLoss.DISK;
        }
      }
      long committed = quorum.invariants.committedOffset();
      quorum.faultRate = 0.05;
      quorum.startAll();
      assertEquals(
          keeper.disk.epochAt(committed - 1),
          quorum.awaitLeader(0, 60_000).disk.epochAt(committed - 1));
    }
  }

  @Test
  void votersThatHaveRunBeforeFoundNoCluster() {
    quorum.members.values().forEach(member -> member.disk.loss = DataLoss.DISK);
    quorum.startAll();
    quorum.sim.runFor(30_000);
    assertEquals(0, quorum.invariants.elections());
  }

  @Test
  void aFounderThatIsCalledTooLateReportsTheSecondClusterOnce() {
    quorum = new SimulatedQuorum(1, 1, 2, true);
    try (LoggerCapture log = new LoggerCapture(FoundingGuard.class)) {
      Member founder = quorum.member(1);
      founder.start();
      quorum.sim.runFor(5000);
      quorum.member(2).start();
      quorum.sim.runFor(5000);
      assertEquals(founder, quorum.awaitLeader(0, 0));
      assertEquals(List.of(), log.lines(), "its own observer is no other cluster");

      var call =
          new RaftRequest.BeginEpoch(
              new LeaderAndEpoch(3, 7), SimulatedQuorum.endpoints(3), founder.key);
      founder.run(node -> node.onForeignRequest(call));
      founder.run(node -> node.onForeignRequest(call));

      assertEquals(List.of(Fault.SECOND_CLUSTER.text()), log.lines());
    }
  }

  @Test
  void aFounderThatIsFormattedAsStandaloneAgainFollowsItsQuorum() {
    quorum = new SimulatedQuorum(1, 1, 3, true);
    Member first = form();
    assertEquals(ErrorCode.NONE, ask(first, add(quorum.member(2).key)));
    assertEquals(ErrorCode.NONE, ask(first, add(quorum.member(3).key)));
    quorum.members.values().forEach(Member::kill);
    first.wipe(true);
    first.formatStandalone();
    first.start();
    quorum.sim.runFor(2000);
    quorum.startAll();
    quorum.sim.runFor(10_000);
    assertNotEquals(first, quorum.awaitLeader(0, 0));
    assertEquals("observer", first.running().stateName());
  }

  @Test
  void aNodeThatRemembersAnotherLeaderOfTheEpochFindsTheRealOne() {
    Member leader = form();
    Member observer = quorum.member(4);
    observer.kill();
    observer.disk.election =
        new ElectionState(leader.running().epoch(), follower(leader, 0).id, null);
    observer.start();
    quorum.sim.runUntil(
        "it follows", 1000, () -> observer.running().leader().leaderId() == leader.id);
  }

  @Test
  void aRestoredLeaderIsNoticedWheneverItRefillsTheLastCommittedOffset() {
    for (int delayMs = 0; delayMs < 60; delayMs++) {
      quorum = new SimulatedQuorum(1, 1, 2, false);
      Member leader = form();
      leader.kill();
      long backupEnd = leader.disk.recover().end().offset();
      ElectionState backup = leader.disk.election;
      form();
      leader.run(node -> node.append(node.epoch(), List.of(new byte[] {1})));
      quorum.sim.runFor(100);
      leader.kill();
      leader.disk.truncate(backupEnd);
      leader.disk.election = backup;
      leader.disk.onAppend = (batch, previousEpoch) -> {};
      leader.start();
      quorum.sim.after(
          delayMs + 1,
          () -> leader.run(node -> node.append(node.epoch(), List.of(new byte[] {2}))));
      assertInstanceOf(
          QuorumException.class,
          assertThrows(AssertionError.class, () -> quorum.sim.runFor(1000)).getCause());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"VOTE", "LOG"})
  void aForgottenVoteThatOnlyTheCandidateKnowsIsNotCastAgain(DataLoss loss) {
    quorum = new SimulatedQuorum(1, 5, 5, false);
    Member leader = form();
    int epoch = leader.running().epoch();
    List<Member> others = quorum.members.values().stream().filter(m -> m.id != leader.id).toList();
    Member candidate = others.get(0);
    Member rival = others.get(1);
    Member forgetful = others.get(2);
    Member late = others.get(3);

    // The candidate gets one vote at once, and its request for the deciding one is slow.
    quorum.rejected.addAll(
        List.of(List.of(candidate.id, leader.id), List.of(candidate.id, rival.id)));
    others.forEach(other -> quorum.rejected.add(List.of(other.id, candidate.id)));
    quorum.rejected.add(List.of(leader.id, candidate.id));
    quorum.delaysMs.put(List.of(candidate.id, late.id), 900);
    // Only a resignation makes it stand without a pre-vote.
    quorum.ask(
        candidate,
        new RaftRequest.EndEpoch(leader.running().leader(), Map.of(), List.of(candidate.key)));
    quorum.sim.runUntil("the first vote", 2000, () -> forgetful.disk.election.epoch() > epoch);
    assertEquals(candidate.key, forgetful.disk.election.voted());

    forgetful.kill();
    if (loss == DataLoss.LOG) {
      forgetful.wipe(false);
    }
    forgetful.disk.election = ElectionState.of(0);
    forgetful.disk.loss = loss;
    quorum.rejected.add(List.of(candidate.id, forgetful.id));
    forgetful.start();
    quorum.sim.runUntil("it rejoins", 700, () -> forgetful.disk.loss == DataLoss.NONE);

    // The other three elect a leader too, which must not be in the candidate's epoch.
    for (Member member : List.of(leader, rival, forgetful)) {
      quorum.cut.addAll(List.of(List.of(member.id, late.id), List.of(late.id, member.id)));
    }
    leader.run(node -> node.resign(epoch, quorum.sim.nowMs()));
    quorum.sim.runFor(1000);
    quorum.awaitLeader(epoch + 1, 5000);
  }

  @Test
  void aVoterThatHearsAllOthersRejoinsWithoutAnElection() {
    quorum = new SimulatedQuorum(1, 5, 5, false);
    Member leader = form();
    int epoch = leader.running().epoch();
    Member wiped = follower(leader, 0);
    quorum.delaysMs.put(List.of(follower(leader, 1).id, wiped.id), 900);
    wiped.kill();
    wiped.wipe(false);
    wiped.start();
    quorum.sim.runFor(5000);
    assertEquals(DataLoss.NONE, wiped.disk.loss);
    assertEquals(epoch, wiped.running().epoch());
  }

  /** A record with the value 0 may be dropped. The stored commit offset lags at random. */
  @Test
  void aStartingNodeStepsBackToARestoredLeaderOnlyOverExpendableRecordsAndToAMatch() {
    for (int seed = 0; seed < 60; seed++) {
      quorum = new SimulatedQuorum(seed, 1, 2, false);
      Member leader = form();
      Member observer = quorum.member(2);
      quorum.append(leader);
      quorum.sim.runFor(100);
      long backupEnd = leader.running().log.end().offset();
      boolean expendable = true;
      for (int i = 0; i < 4; i++) {
        byte[] value = {(byte) (quorum.sim.chance(0.2) ? 1 : 0)};
        expendable &= value[0] == 0;
        leader.run(node -> node.append(node.epoch(), List.of(value)));
        quorum.sim.runFor(100);
      }
      quorum.members.values().forEach(Member::kill);
      // An observer need not have fsynced them.
      observer.disk.batches.clear();
      observer.disk.batches.addAll(leader.disk.batches);
      leader.disk.truncate(backupEnd);
      quorum.invariants = new RaftInvariants();
      leader.start();
      quorum.sim.runFor(100);
      boolean comparable = seed % 5 > 0;
      if (!comparable) {
        leader.disk.takeSnapshot(leader.running().log, backupEnd, false);
      }

      observer.start();
      observer.running().log.setCommittedBefore(backupEnd + 1 + seed % 4);
      observer
          .running()
          .dropCommittedIf(values -> values.stream().allMatch(value -> value[0] == 0));
      if (expendable && comparable) {
        quorum.sim.runFor(2000);
        assertEquals(leader.running().log.end(), observer.running().log.end(), "seed " + seed);
      } else {
        assertInstanceOf(
            QuorumException.class,
            assertThrows(AssertionError.class, () -> quorum.sim.runFor(2000), "seed " + seed)
                .getCause());
        assertEquals(0, observer.disk.truncations, "seed " + seed);
      }
    }
  }
}
