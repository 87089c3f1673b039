package io.castellan.server.zk.zab.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.zab.Zxid;
import io.castellan.server.zk.zab.quorum.HierarchicalQuorumVerifier;
import io.castellan.server.zk.zab.quorum.JointQuorumVerifier;
import io.castellan.server.zk.zab.quorum.MajorityQuorumVerifier;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.castellan.zk.protocol.quorum.PeerState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests one server's election state machine message by message. Each server starts at epoch 0, zxid
 * 0.
 */
class FastLeaderElectionTest {
  private static final long NOW_MS = 1000;

  @Test
  void joinsExistingLeaderOnlyAfterLeaderAndQuorumConfirmIt() {
    FastLeaderElection election = looking(1, 5);
    assertNull(receiveDecidedVote(election, 2, PeerState.FOLLOWING));
    assertNull(receiveDecidedVote(election, 3, PeerState.FOLLOWING));
    assertNull(
        receiveDecidedVote(election, 4, PeerState.FOLLOWING), "the leader has not confirmed yet");
    assertEquals(
        new ZabElectionResult(PeerState.FOLLOWING, new Vote(5, 9, 7), 3),
        receiveDecidedVote(election, 5, PeerState.LEADING));
    assertEquals(3, election.round(), "adopts the quorum's round");
  }

  @Test
  void doesNotJoinLeaderWithoutQuorum() {
    FastLeaderElection election = looking(1, 5);
    assertNull(receiveDecidedVote(election, 5, PeerState.LEADING));
    assertNull(receiveDecidedVote(election, 2, PeerState.FOLLOWING));
    assertNull(receiveDecidedVote(election, 2, PeerState.FOLLOWING), "a repeated vote counts once");
    assertNull(
        receiveDecidedVote(election, 9, PeerState.FOLLOWING),
        "an unknown server's vote does not count");
    assertEquals(PeerState.LOOKING, election.state());
  }

  @Test
  void pendingReconfigDoesNotPreventServerFromJoiningExistingLeader() {
    JointQuorumVerifier joint = JointQuorumVerifier.between(majorityOf(3), majorityOf(5));
    FastLeaderElection election =
        new FastLeaderElection(1, candidateState(joint), FastLeaderElectionTimeouts.DEFAULT);
    election.lookForLeader(candidateState(joint), NOW_MS);
    ElectionMessage leaderMessage = new ElectionMessage(PeerState.LEADING, 3, 9, 3, 7, 2, "");
    assertNull(election.onMessage(3, leaderMessage, NOW_MS).result());
    ElectionMessage followerMessage = new ElectionMessage(PeerState.FOLLOWING, 3, 9, 3, 7, 2, "");
    assertEquals(
        new ZabElectionResult(PeerState.FOLLOWING, new Vote(3, 9, 7), 3),
        election.onMessage(2, followerMessage, NOW_MS).result());
  }

  @Test
  void betterVoteArrivingDuringFinalizeWaitChangesElectedLeader() {
    FastLeaderElection election = looking(1, 3);
    election.onMessage(2, vote(2, 1), NOW_MS);
    assertEquals(NOW_MS + 200, election.deadlineMs());
    List<OutboundNotification> sent =
        election.onMessage(3, vote(3, 1), NOW_MS + 150).notifications();
    assertEquals(
        Set.of(2L, 3L), sent.stream().map(OutboundNotification::to).collect(Collectors.toSet()));
    assertNull(election.onTimer(NOW_MS + 200).result());
    assertEquals(
        new ZabElectionResult(PeerState.FOLLOWING, new Vote(3, 0, 0), 1),
        election.onTimer(NOW_MS + 350).result());
  }

  @Test
  void skipsFinalizeWaitWhenRemainingVoterIsUnreachable() {
    FastLeaderElection election = looking(1, 3);
    election.onMessage(2, vote(2, 1), NOW_MS);
    assertEquals(NOW_MS + 200, election.deadlineMs());
    election.onUnreachable(3, NOW_MS + 5);
    assertEquals(NOW_MS + 5, election.deadlineMs());
    assertEquals(
        new ZabElectionResult(PeerState.FOLLOWING, new Vote(2, 0, 0), 1),
        election.onTimer(NOW_MS + 5).result());
  }

  @Test
  void newlyElectedLeaderGivesUpWhenSupportersChangeTheirVotes() {
    FastLeaderElection election = looking(2, 3);
    election.onMessage(1, vote(2, 1), NOW_MS);
    election.onUnreachable(3, NOW_MS);
    assertEquals(
        new ZabElectionResult(PeerState.LEADING, new Vote(2, 0, 0), 1),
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
    FastLeaderElection election = looking(3, 5);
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
    FastLeaderElection election = looking(2, 3);
    election.lookForLeader(candidateState(3), NOW_MS);
    List<OutboundNotification> sent = election.onMessage(1, vote(2, 1), NOW_MS).notifications();
    assertEquals(List.of(1L), sent.stream().map(OutboundNotification::to).toList());
    assertEquals(2, sent.get(0).message().round());
    assertNull(election.onTimer(NOW_MS + 200).result());
  }

  @Test
  void serverJoinsLeaderDespiteStaleEpochFromZooKeeper34Follower() {
    FastLeaderElection election = looking(1, 3);
    ElectionMessage from34Server =
        // After the election, a ZooKeeper 3.4 server keeps reporting the old epoch instead of the
        // new leader's epoch.
        new ElectionMessage(PeerState.FOLLOWING, 3, 9, 3, 6, 0, null);
    assertNull(election.onMessage(2, from34Server, NOW_MS).result());
    assertEquals(
        new ZabElectionResult(PeerState.FOLLOWING, new Vote(3, 9, 7), 3),
        election
            .onMessage(3, new ElectionMessage(PeerState.LEADING, 3, 9, 3, 7, 2, ""), NOW_MS)
            .result());
  }

  @Test
  void reportsLeaderAndEpochToServerThatVotesAfterElectionHasEnded() {
    FastLeaderElection election = looking(1, 3);
    election.onMessage(2, vote(2, 1), NOW_MS);
    election.onTimer(NOW_MS + 200);
    assertEquals(FastLeaderElection.NO_DEADLINE, election.deadlineMs());
    election.onEpochEstablished(4);
    List<OutboundNotification> sent =
        election.onMessage(3, vote(3, 7), NOW_MS + 300).notifications();
    assertEquals(
        List.of(
            new OutboundNotification(
                3, new ElectionMessage(PeerState.FOLLOWING, 2, 0, 1, 4, 2, "config"))),
        sent);
    assertEquals(
        ElectionStep.NONE,
        election.onMessage(
            3, new ElectionMessage(PeerState.LEADING, 3, 0, 7, 4, 2, ""), NOW_MS + 300));
  }

  @Test
  void resendsVoteWithExponentialBackoff() {
    FastLeaderElection election = looking(1, 3);
    long nowMs = NOW_MS;
    for (long waitMs : new long[] {200, 400, 800, 1600}) {
      assertEquals(nowMs + waitMs, election.deadlineMs());
      nowMs = election.deadlineMs();
      assertEquals(2, election.onTimer(nowMs).notifications().size());
    }
  }

  @Test
  void votersThatAgreeDoNotDelayTheResendForOneThatIsBehind() {
    FastLeaderElection election = looking(5, 5);
    long resendAtMs = election.deadlineMs();

    election.onMessage(1, looking(1, 5).notificationTo(5).message(), NOW_MS + 1);
    election.onMessage(2, election.notificationTo(2).message(), NOW_MS + 2);

    assertEquals(resendAtMs, election.deadlineMs());
  }

  @Test
  void serverOfWeightZeroGetsTheVoteOnlyIfAnotherSupportsIt() {
    var state =
        candidateState(
            JointQuorumVerifier.of(
                new HierarchicalQuorumVerifier(
                    Map.of(1L, 1L, 2L, 1L, 3L, 1L), Map.of(1L, 1L, 2L, 1L, 3L, 0L))));
    var election = new FastLeaderElection(1, state, FastLeaderElectionTimeouts.DEFAULT);
    election.lookForLeader(state, NOW_MS);
    ElectionMessage voteFor3 = looking(3, 3).notificationTo(1).message();

    election.onMessage(3, voteFor3, NOW_MS);
    assertEquals(1, election.vote().leader());
    election.onMessage(2, voteFor3, NOW_MS);
    assertEquals(3, election.vote().leader());
  }

  @ParameterizedTest
  @ValueSource(longs = {2_000, 20_000})
  void serversWithOlderDataWaitForTheLeaderThatHasNotYetMissedThem(long tickMs) {
    var current =
        new FastLeaderElectionCandidate(
            JointQuorumVerifier.of(majorityOf(3)), Zxid.first(2), 2, 0, 0, false, "config");
    var leader = new FastLeaderElection(1, current, FastLeaderElectionTimeouts.DEFAULT);
    leader.designateLeader(current, 1);
    var empty = candidateState(JointQuorumVerifier.of(majorityOf(3)));
    var wiped =
        new FastLeaderElection(2, empty, new FastLeaderElectionTimeouts(200, 200, 60_000, tickMs));
    wiped.lookForLeader(empty, NOW_MS);
    wiped.onMessage(3, looking(3, 3).notificationTo(2).message(), NOW_MS);
    wiped.onMessage(1, leader.notificationTo(2).message(), NOW_MS);

    assertNull(wiped.onTimer(NOW_MS + tickMs).result());

    leader.lookForLeader(current, NOW_MS + tickMs);
    wiped.onMessage(1, leader.notificationTo(2).message(), NOW_MS + tickMs);
    wiped.onTimer(NOW_MS + tickMs + FastLeaderElectionTimeouts.DEFAULT.finalizeWaitMs());
    assertEquals(PeerState.FOLLOWING, wiped.state());
    assertEquals(1, wiped.vote().leader());
  }

  @Test
  void oneOfTwoVotersWithoutItsLogSupportsNoCandidateBehindItsSnapshot() {
    long kept = 0x300000005L;
    var state =
        new FastLeaderElectionCandidate(
            JointQuorumVerifier.of(majorityOf(2)), kept, 4, Long.MAX_VALUE, 0, false, "config");
    var election = new FastLeaderElection(2, state, FastLeaderElectionTimeouts.DEFAULT);
    assertTrue(election.maySupport(new Vote(1, kept, 4)));
    assertFalse(election.maySupport(new Vote(1, kept, 3)));
    assertFalse(election.maySupport(new Vote(1, kept - 1, 4)));
  }

  @Test
  void voterWithoutItsLogSupportsOnlyTheLeaderThatHasItsWholeEpoch() {
    long end = 0x300000005L;
    assertTrue(isSupportedWithoutLog(end, 3, end));
    assertTrue(isSupportedWithoutLog(Zxid.first(3), 3, Zxid.first(3)), "an epoch without writes");
    assertFalse(isSupportedWithoutLog(0x200000009L, 3, Zxid.first(3)), "any log from before that");
    assertFalse(isSupportedWithoutLog(end, 3, 0), "a follower, or a leader that has crashed");
    assertFalse(isSupportedWithoutLog(end - 1, 3, end), "an older copy of the leader's log");
    assertFalse(isSupportedWithoutLog(end, 3, 0x200000009L), "a leader that has followed since");
    assertFalse(isSupportedWithoutLog(0x200000009L, 2, 0x200000009L), "an earlier leader");
  }

  /** Server 2 has lost its log in epoch 3, and asks server 1 for its vote. */
  private static boolean isSupportedWithoutLog(long lastZxid, long epoch, long epochEnd) {
    JointQuorumVerifier three = JointQuorumVerifier.of(majorityOf(3));
    var intact = new FastLeaderElectionCandidate(three, lastZxid, epoch, 0, epochEnd, false, "");
    var lost = new FastLeaderElectionCandidate(three, 0, 3, Zxid.last(3), 0, false, "");
    var candidate = new FastLeaderElection(1, intact, FastLeaderElectionTimeouts.DEFAULT);
    var voter = new FastLeaderElection(2, lost, FastLeaderElectionTimeouts.DEFAULT);
    candidate.lookForLeader(intact, NOW_MS);
    voter.lookForLeader(lost, NOW_MS);
    candidate.onMessage(2, voter.notificationTo(1).message(), NOW_MS);
    voter.onMessage(1, candidate.notificationTo(2).message(), NOW_MS);
    return voter.vote().leader() == 1;
  }

  private static FastLeaderElection looking(long id, int voters) {
    FastLeaderElection election =
        new FastLeaderElection(id, candidateState(voters), FastLeaderElectionTimeouts.DEFAULT);
    election.lookForLeader(candidateState(voters), NOW_MS);
    return election;
  }

  private static FastLeaderElectionCandidate candidateState(int voters) {
    return candidateState(JointQuorumVerifier.of(majorityOf(voters)));
  }

  private static FastLeaderElectionCandidate candidateState(JointQuorumVerifier quorumVerifier) {
    return new FastLeaderElectionCandidate(quorumVerifier, 0, 0, 0, 0, false, "config");
  }

  private static MajorityQuorumVerifier majorityOf(int voters) {
    return new MajorityQuorumVerifier(
        LongStream.rangeClosed(1, voters).boxed().collect(Collectors.toSet()));
  }

  private static ElectionMessage vote(long leader, long round) {
    return new ElectionMessage(PeerState.LOOKING, leader, 0, round, 0, 2, "");
  }

  /**
   * Delivers a notification from another server, which reports that server 5 won election round 3
   * and leads in epoch 7.
   */
  private static @Nullable ZabElectionResult receiveDecidedVote(
      FastLeaderElection election, long from, PeerState state) {
    ElectionMessage message = new ElectionMessage(state, 5, 9, 3, 7, 2, "");
    return election.onMessage(from, message, NOW_MS).result();
  }
}
