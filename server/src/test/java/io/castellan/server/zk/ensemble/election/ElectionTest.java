package io.castellan.server.zk.ensemble.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.ensemble.quorum.Electorate;
import io.castellan.server.zk.ensemble.quorum.MajorityRule;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests one server's election state machine message by message. Each server starts at epoch 0, zxid
 * 0.
 */
class ElectionTest {
  private static final long NOW_MS = 1000;

  @Test
  void joinsExistingLeaderConfirmedByQuorumAndLeader() {
    Election election = looking(1, 5);
    assertNull(settled(election, 2, PeerState.FOLLOWING));
    assertNull(settled(election, 3, PeerState.FOLLOWING));
    assertNull(settled(election, 4, PeerState.FOLLOWING), "the leader has not confirmed yet");
    assertEquals(
        new ElectionResult(PeerState.FOLLOWING, new Vote(5, 9, 7), 3),
        settled(election, 5, PeerState.LEADING));
    assertEquals(3, election.round(), "adopts the quorum's round");
  }

  @Test
  void doesNotJoinLeaderWithoutQuorum() {
    Election election = looking(1, 5);
    assertNull(settled(election, 5, PeerState.LEADING));
    assertNull(settled(election, 2, PeerState.FOLLOWING));
    assertNull(settled(election, 2, PeerState.FOLLOWING), "a repeated vote counts once");
    assertNull(
        settled(election, 9, PeerState.FOLLOWING), "an unknown server's vote does not count");
    assertEquals(PeerState.LOOKING, election.state());
  }

  @Test
  void joinsExistingLeaderWhenOnlyThisServerSawProposedConfig() {
    Electorate between = Electorate.between(majorityOf(3), majorityOf(5));
    Election election = new Election(1, candidacy(between), ElectionTimes.STOCK);
    election.look(candidacy(between), NOW_MS);
    ElectionMessage leads = new ElectionMessage(PeerState.LEADING, 3, 9, 3, 7, 2, "");
    assertNull(election.onMessage(3, leads, NOW_MS).result());
    ElectionMessage follows = new ElectionMessage(PeerState.FOLLOWING, 3, 9, 3, 7, 2, "");
    assertEquals(
        new ElectionResult(PeerState.FOLLOWING, new Vote(3, 9, 7), 3),
        election.onMessage(2, follows, NOW_MS).result());
  }

  @Test
  void betterVoteSupersedesPendingResultDuringFinalizeWait() {
    Election election = looking(1, 3);
    election.onMessage(2, vote(2, 1), NOW_MS);
    assertEquals(NOW_MS + 200, election.deadlineMs());
    List<Ballot> told = election.onMessage(3, vote(3, 1), NOW_MS + 150).ballots();
    assertEquals(Set.of(2L, 3L), told.stream().map(Ballot::to).collect(Collectors.toSet()));
    assertNull(election.onTimer(NOW_MS + 200).result());
    assertEquals(
        new ElectionResult(PeerState.FOLLOWING, new Vote(3, 0, 0), 1),
        election.onTimer(NOW_MS + 350).result());
  }

  @Test
  void skipsFinalizeWaitWhenRemainingVoterIsUnreachable() {
    Election election = looking(1, 3);
    election.onMessage(2, vote(2, 1), NOW_MS);
    assertEquals(NOW_MS + 200, election.deadlineMs());
    election.onAbsent(3, NOW_MS + 5);
    assertEquals(NOW_MS + 5, election.deadlineMs());
    assertEquals(
        new ElectionResult(PeerState.FOLLOWING, new Vote(2, 0, 0), 1),
        election.onTimer(NOW_MS + 5).result());
  }

  @Test
  void abandonsLeadershipWhenVotersSwitchBeforeEpochIsEstablished() {
    Election election = looking(2, 3);
    election.onMessage(1, vote(2, 1), NOW_MS);
    election.onAbsent(3, NOW_MS);
    assertEquals(
        new ElectionResult(PeerState.LEADING, new Vote(2, 0, 0), 1),
        election.onTimer(NOW_MS).result());
    election.onMessage(3, vote(3, 1), NOW_MS + 1);
    assertFalse(election.isAbandoned(), "the late server will follow this leader");
    election.onMessage(1, vote(3, 1), NOW_MS + 2);
    assertTrue(election.isAbandoned());
    election.onEpochEstablished(1);
    assertFalse(election.isAbandoned(), "an established leader already has a quorum of followers");
  }

  @Test
  void discardsVotesOfEarlierRound() {
    Election election = looking(3, 5);
    election.onMessage(1, vote(3, 1), NOW_MS);
    election.onMessage(2, vote(3, 1), NOW_MS);
    assertEquals(NOW_MS + 200, election.deadlineMs(), "three of five servers agree");
    election.onMessage(4, vote(1, 8), NOW_MS + 10);
    assertEquals(8, election.round());
    assertEquals(3, election.vote().leader(), "the later round's vote was worse");
    assertNull(election.onTimer(NOW_MS + 200).result());
  }

  @Test
  void respondsToServerInEarlierRoundWithoutCountingItsVote() {
    Election election = looking(2, 3);
    election.look(candidacy(3), NOW_MS);
    List<Ballot> told = election.onMessage(1, vote(2, 1), NOW_MS).ballots();
    assertEquals(List.of(1L), told.stream().map(Ballot::to).toList());
    assertEquals(2, told.get(0).message().round());
    assertNull(election.onTimer(NOW_MS + 200).result());
  }

  @Test
  void ignoresEpochWhenComparingVotesFromZooKeeper34() {
    Election election = looking(1, 3);
    ElectionMessage of34 =
        // the epoch before the leader was established
        new ElectionMessage(PeerState.FOLLOWING, 3, 9, 3, 6, 0, null);
    assertNull(election.onMessage(2, of34, NOW_MS).result());
    assertEquals(
        new ElectionResult(PeerState.FOLLOWING, new Vote(3, 9, 7), 3),
        election
            .onMessage(3, new ElectionMessage(PeerState.LEADING, 3, 9, 3, 7, 2, ""), NOW_MS)
            .result());
  }

  @Test
  void sendsResultWithEstablishedEpochToLateServers() {
    Election election = looking(1, 3);
    election.onMessage(2, vote(2, 1), NOW_MS);
    election.onTimer(NOW_MS + 200);
    assertEquals(Election.NO_DEADLINE, election.deadlineMs());
    election.onEpochEstablished(4);
    List<Ballot> told = election.onMessage(3, vote(3, 7), NOW_MS + 300).ballots();
    assertEquals(
        List.of(new Ballot(3, new ElectionMessage(PeerState.FOLLOWING, 2, 0, 1, 4, 2, "config"))),
        told);
    assertEquals(
        ElectionStep.NONE,
        election.onMessage(
            3, new ElectionMessage(PeerState.LEADING, 3, 0, 7, 4, 2, ""), NOW_MS + 300));
  }

  @Test
  void resendsVoteWithExponentialBackoff() {
    Election election = looking(1, 3);
    long nowMs = NOW_MS;
    for (long waitMs : new long[] {200, 400, 800, 1600}) {
      assertEquals(nowMs + waitMs, election.deadlineMs());
      nowMs = election.deadlineMs();
      assertEquals(2, election.onTimer(nowMs).ballots().size());
    }
  }

  private static Election looking(long id, int voters) {
    Election election = new Election(id, candidacy(voters), ElectionTimes.STOCK);
    election.look(candidacy(voters), NOW_MS);
    return election;
  }

  private static Candidacy candidacy(int voters) {
    return candidacy(Electorate.of(majorityOf(voters)));
  }

  private static Candidacy candidacy(Electorate electorate) {
    return new Candidacy(electorate, 0, 0, false, "config");
  }

  private static MajorityRule majorityOf(int voters) {
    return new MajorityRule(LongStream.rangeClosed(1, voters).boxed().collect(Collectors.toSet()));
  }

  private static ElectionMessage vote(long leader, long round) {
    return new ElectionMessage(PeerState.LOOKING, leader, 0, round, 0, 2, "");
  }

  /** Delivers a vote for server 5, which was elected in round 3 and leads in epoch 7. */
  private static @Nullable ElectionResult settled(Election election, long from, PeerState state) {
    ElectionMessage message = new ElectionMessage(state, 5, 9, 3, 7, 2, "");
    return election.onMessage(from, message, NOW_MS).result();
  }
}
