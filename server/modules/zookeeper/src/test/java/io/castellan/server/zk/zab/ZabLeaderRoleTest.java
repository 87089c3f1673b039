package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.lane.Clock;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.auth.ZkAuthSchemeRegistry;
import io.castellan.server.zk.pipeline.DefaultLeaderSessionTracker;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.txn.ZkTxnPreparerConfig;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.CreateSession;
import io.castellan.zk.protocol.message.Reconfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ZabLeaderRoleTest {
  private static final QuorumTimeouts TIMEOUTS = new QuorumTimeouts(200, 10, 5);
  private static final long LEARNER = 7;
  private static final long LATE_LEARNER = 8;
  private static final long CLIENT = 9;
  private static final long FIRST = Zxid.first(1);

  private static final Membership MEMBERS =
      Membership.of(Map.of("server.1", "a:1:2", "server.2", "b:1:2", "server.3", "c:1:2"));

  private CommittedProposalCache committedLog = new CommittedProposalCache(500, 1L << 30);

  private ZabLeaderRole newLeader(long epochLimitMs) {
    return newLeader(epochLimitMs, new ZnodeTree(new DataTreeOptions(true, false, false)), false);
  }

  private ZabLeaderRole newLeader(long epochLimitMs, ZnodeTree tree, boolean forceSnapshotSync) {
    SessionTracker sessions = new SessionTracker(TIMEOUTS.tickMs());
    sessions.add(CLIENT, 1000, 0);
    ZabLeaderRole leader =
        new ZabLeaderRole(
            new QuorumPeerLogPosition(3, 0, 0, 0, 0, false, false),
            new ZabLeaderConfig(
                TIMEOUTS, forceSnapshotSync, true, false, epochLimitMs, ObserverSyncLimits.DEFAULT),
            new QuorumConfigTracker(MEMBERS, MEMBERS, true),
            tree,
            committedLog,
            new DefaultLeaderSessionTracker(sessions, Clock.SYSTEM),
            check ->
                new ZkTxnPreparer(
                    new ZkAclChecker(true, ZkAuthSchemeRegistry.DEFAULT),
                    check,
                    new ZkTxnPreparerConfig(true, true, false, ZkRequestLimits.DEFAULT)));
    leader.begin(0, 0);
    return leader;
  }

  private static boolean leavesRole(List<ZabAction> actions) {
    return actions.stream().anyMatch(ZabAction.LeaveRole.class::isInstance);
  }

  /**
   * A new leader waits {@code leader.maxTimeToWaitForEpoch} for a quorum to acknowledge its epoch,
   * but never longer than {@code initLimit}.
   */
  @ParameterizedTest
  @CsvSource({"500, 500", "-1, 2000", "9000, 2000"})
  void stepsDownWhenQuorumDoesNotAckEpochInTime(long epochLimitMs, long limitMs) {
    ZabLeaderRole leader = newLeader(epochLimitMs);

    assertEquals(List.of(), leader.onTick(limitMs));
    assertTrue(leavesRole(leader.onTick(limitMs + 1)));
  }

  /**
   * Progress in a follower's sync must reset the leader's timeout. Otherwise a leader that has a
   * large snapshot to send to its only follower could never form a quorum.
   */
  @Test
  void doesNotTimeOutWhileFollowerSyncMakesProgress() {
    ZabLeaderRole leader = newLeader(-1);
    leader.onMessage(LEARNER, new ZabMessage.LearnerInfo(2, false, 0, 0), 0, 0);
    leader.onMessage(LEARNER, new ZabMessage.AckEpoch(0, 0), 0, 0);
    for (long nowMs = 1500; nowMs < 30_000; nowMs += 1500) {
      leader.onTransferProgress(LEARNER, nowMs);
      assertTrue(!leavesRole(leader.onTick(nowMs + 1499)));
    }
    assertTrue(leavesRole(leader.onTick(40_000)));
  }

  private static List<ZabAction> receive(
      ZabLeaderRole leader, long connection, ZabMessage message) {
    return leader.onMessage(connection, message, 0, 0);
  }

  private static ZkWriteRequest createSessionRequest(long id) {
    return new ZkWriteRequest(
        id, 0, OpCode.CREATE_SESSION, new CreateSession.Request(1000), List.of());
  }

  /** Returns a leader with one synced follower and one uncommitted createSession proposal. */
  private ZabLeaderRole establishedLeader(ZnodeTree tree, boolean forceSnapshotSync) {
    ZabLeaderRole leader = newLeader(-1, tree, forceSnapshotSync);
    receive(leader, LEARNER, new ZabMessage.LearnerInfo(2, false, 0, 0));
    receive(leader, LEARNER, new ZabMessage.AckEpoch(0, 0));
    receive(leader, LEARNER, new ZabMessage.Ack(FIRST));
    tree.beginEpoch(FIRST);
    leader.onRequest(createSessionRequest(7), 0);
    return leader;
  }

  private static List<ZabAction> commit(ZabLeaderRole leader, long zxid) {
    List<ZabAction> actions = new ArrayList<>(leader.onFsynced(zxid));
    actions.addAll(receive(leader, LEARNER, new ZabMessage.Ack(zxid)));
    return actions;
  }

  /**
   * The leader may be waiting for the disk before it applies a commit that it has already
   * broadcast. A learner that connects then must receive that commit in its sync.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void learnerSyncIncludesCommittedTransactionsThatLeaderHasNotYetApplied(
      boolean forceSnapshotSync) {
    ZnodeTree tree = new ZnodeTree(new DataTreeOptions(true, false, false));
    ZabLeaderRole leader = establishedLeader(tree, forceSnapshotSync);
    commit(leader, FIRST + 1);
    assertEquals(FIRST, tree.lastZxid());

    receive(leader, LATE_LEARNER, new ZabMessage.LearnerInfo(1, false, 0, 0));
    List<ZabMessage> sent = new ArrayList<>();
    for (ZabAction action : receive(leader, LATE_LEARNER, new ZabMessage.AckEpoch(0, 0))) {
      sent.add(((ZabAction.Send) action).message());
    }
    assertEquals(4, sent.size());
    assertEquals(FIRST + 1, ((ZabMessage.Proposal) sent.get(1)).zxid());
    assertEquals(new ZabMessage.Commit(FIRST + 1), sent.get(2));
  }

  /**
   * A sync reads from the leader's data tree and its in-memory committed log. If some committed
   * transactions are in neither, the leader must disconnect the learner. That is harmless: the
   * leader soon applies those transactions, and the learner reconnects.
   */
  @Test
  void leaderDisconnectsNewLearnerIfRecentCommitsAreUnavailableForSync() {
    committedLog = new CommittedProposalCache(0, 1L << 30);
    ZabLeaderRole leader =
        establishedLeader(new ZnodeTree(new DataTreeOptions(true, false, false)), false);
    commit(leader, FIRST + 1);
    receive(leader, LATE_LEARNER, new ZabMessage.LearnerInfo(1, false, 0, 0));
    List<ZabAction> actions = receive(leader, LATE_LEARNER, new ZabMessage.AckEpoch(0, 0));
    assertEquals(1, actions.size());
    assertEquals(LATE_LEARNER, ((ZabAction.DropLearner) actions.get(0)).connection());
  }

  /**
   * The leader must apply the transactions that precede a reconfig without waiting for the new
   * config to reach the disk. Suppose that one of these transactions creates a session. The
   * session's client may send a write as soon as a follower has applied it, and the leader must
   * already know the session.
   */
  @Test
  void leaderAppliesTransactionsPrecedingReconfigBeforeWritingNewConfig() {
    ZabLeaderRole leader =
        establishedLeader(new ZnodeTree(new DataTreeOptions(true, false, false)), false);
    Reconfig.Request removeServer = new Reconfig.Request(null, "1", null, -1);
    leader.onRequest(new ZkWriteRequest(CLIENT, 1, OpCode.RECONFIG, removeServer, List.of()), 0);
    List<ZabAction> actions = commit(leader, FIRST + 2);

    List<Class<?>> kinds = new ArrayList<>();
    actions.forEach(action -> kinds.add(action.getClass()));
    assertEquals(
        List.of(
            ZabAction.Send.class,
            ZabAction.Commit.class,
            ZabAction.ActivateConfig.class,
            ZabAction.Send.class,
            ZabAction.Commit.class),
        kinds);
  }

  /**
   * A voter whose acceptedEpoch rose above the leader's epoch during a network partition can never
   * follow that leader. The leader must step down so that a new election lets the voter rejoin.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void leaderStepsDownIfLookingVoterHasHigherAcceptedEpoch(boolean wasLooking) {
    ZabLeaderRole leader =
        establishedLeader(new ZnodeTree(new DataTreeOptions(true, false, false)), false);
    leader.setElectionView(id -> 0, (id, sinceMs) -> wasLooking && id == 1);
    assertEquals(
        wasLooking,
        leavesRole(receive(leader, LATE_LEARNER, new ZabMessage.LearnerInfo(1, false, 5, 0))));
  }

  /**
   * If the leader adopted a huge acceptedEpoch from a learner, the next epoch would overflow and be
   * persisted as a negative number on every server.
   */
  @Test
  void dropsLearnerWithImplausibleAcceptedEpoch() {
    ZabLeaderRole leader = newLeader(-1);
    for (long epoch : new long[] {Integer.MAX_VALUE, 1 << 30}) {
      List<ZabAction> actions =
          receive(leader, LATE_LEARNER, new ZabMessage.LearnerInfo(1, false, epoch, 0));
      assertEquals(
          List.of(
              new ZabAction.DropLearner(
                  LATE_LEARNER,
                  "the learner's acceptedEpoch "
                      + epoch
                      + " is implausibly high (expected: <= "
                      + (1 << 20)
                      + ")")),
          actions);
    }
    assertEquals(0, leader.epoch());
  }
}
