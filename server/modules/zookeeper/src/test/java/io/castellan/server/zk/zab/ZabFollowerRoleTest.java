package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.Membership;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnDigest;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ZabFollowerRoleTest {
  private static final long FIRST = Zxid.first(1);

  private static final Membership MEMBERS =
      Membership.of(Map.of("server.1", "a:2888:3888", "server.2", "b:2888:3888"));

  private static final DataTreeOptions RULES = new DataTreeOptions(true, false, false);

  private final ZabFollowerRole follower =
      new ZabFollowerRole(
          new LearnerSyncReceiver(
              new QuorumPeerLogPosition(1, 0, 0, 0, 0, false, false),
              new CommittedProposalCache(500, 1L << 30),
              RULES,
              new LearnerReconfigHandler(new QuorumConfigTracker(MEMBERS, MEMBERS, false), 1, 2)),
          new QuorumTimeouts(2000, 10, 5),
          Map::of,
          0);

  private static LoggedTxn txn(long zxid) {
    return new LoggedTxn(
        new TxnHeader(7, 1, zxid, 0, OpCode.CREATE.code()),
        new CreateTxn("/n" + zxid, null, Acl.OPEN, false, 1),
        null);
  }

  private List<ZabAction> receive(ZabMessage... messages) {
    List<ZabAction> actions = new ArrayList<>();
    for (ZabMessage message : messages) {
      actions.addAll(follower.onMessage(ZabRole.LEADER_CONNECTION, message, 0, 0));
    }
    return actions;
  }

  private static List<Long> acknowledged(List<ZabAction> actions) {
    List<Long> zxids = new ArrayList<>();
    for (ZabAction action : actions) {
      if (action instanceof ZabAction.Send send && send.message() instanceof ZabMessage.Ack ack) {
        zxids.add(ack.zxid());
      }
    }
    return zxids;
  }

  /**
   * An Apache ZooKeeper leader expects an ACK for every proposal and eventually drops a follower
   * that omits one.
   */
  @Test
  void acksProposalAfterFsyncEvenIfItsCommitArrivedFirst() {
    receive(
        new ZabMessage.LeaderInfo(1),
        new ZabMessage.Diff(0),
        new ZabMessage.NewLeader(1, ""),
        new ZabMessage.Proposal(txn(FIRST + 1)),
        new ZabMessage.Commit(FIRST + 1),
        new ZabMessage.Proposal(txn(FIRST + 2)),
        new ZabMessage.UpToDate());
    assertEquals(List.of(FIRST + 1), acknowledged(follower.onFsynced(FIRST + 1)));
    receive(
        new ZabMessage.Commit(FIRST + 2),
        new ZabMessage.Proposal(txn(FIRST + 3)),
        new ZabMessage.Commit(FIRST + 3),
        new ZabMessage.Proposal(txn(FIRST + 4)));
    assertEquals(
        List.of(FIRST + 2, FIRST + 3, FIRST + 4), acknowledged(follower.onFsynced(FIRST + 4)));
    assertEquals(List.of(), acknowledged(follower.onFsynced(FIRST + 4)));
  }

  /**
   * An Apache ZooKeeper leader keeps applying transactions after it has queued proposals for a
   * learner, so the snapshot that it then sends may already contain some of those proposals.
   */
  @Test
  void skipsProposalsAlreadyContainedInSnapshot() {
    ZkSnapshotContents state =
        new ZkSnapshotContents(FIRST + 2, Map.of(), new ZnodeTree(RULES).image());
    List<ZabAction> actions =
        receive(
            new ZabMessage.LeaderInfo(1),
            new ZabMessage.Snap(state),
            new ZabMessage.Proposal(txnWithDigest(FIRST + 1)),
            new ZabMessage.Commit(FIRST + 1),
            new ZabMessage.Proposal(txnWithDigest(FIRST + 2)),
            new ZabMessage.Proposal(txnWithDigest(FIRST + 3)),
            new ZabMessage.Commit(FIRST + 2),
            new ZabMessage.Commit(FIRST + 3),
            new ZabMessage.NewLeader(1, ""),
            new ZabMessage.UpToDate());

    assertEquals(
        List.of(), actions.stream().filter(ZabAction.LeaveRole.class::isInstance).toList());
    assertEquals(
        // Expect the transaction to be logged without its digest. The leader's snapshot may be
        // fuzzy, so that digest might not match the follower's tree.
        List.of(txn(FIRST + 3)),
        actions.stream()
            .filter(ZabAction.Log.class::isInstance)
            .map(action -> ((ZabAction.Log) action).txn())
            .toList());
  }

  /**
   * A snapshot transfer may take longer than {@code initLimit}, so progress must reset the timeout.
   */
  @Test
  void doesNotTimeOutWhileSnapshotTransferMakesProgress() {
    receive(new ZabMessage.LeaderInfo(1));
    for (long nowMs = 15_000; nowMs < 100_000; nowMs += 15_000) {
      follower.onTransferProgress(ZabRole.LEADER_CONNECTION, nowMs);
      assertEquals(List.of(), follower.onTick(nowMs + 10_000));
    }
    assertEquals(1, follower.onTick(200_000).size());
  }

  /** The config sent with NEWLEADER turns this follower into an observer. */
  @Test
  void followerStopsFollowingWhenNewConfigMakesItAnObserver() {
    QuorumConfigTracker quorumConfig = new QuorumConfigTracker(MEMBERS, MEMBERS, true);
    ZabFollowerRole learner =
        new ZabFollowerRole(
            new LearnerSyncReceiver(
                new QuorumPeerLogPosition(1, 0, 0, 0, 0, false, false),
                new CommittedProposalCache(500, 1L << 30),
                RULES,
                new LearnerReconfigHandler(quorumConfig, 1, 2)),
            new QuorumTimeouts(2000, 10, 5),
            Map::of,
            0);
    List<ZabAction> actions = new ArrayList<>();
    for (ZabMessage message :
        List.of(
            new ZabMessage.LeaderInfo(1),
            new ZabMessage.Diff(0),
            new ZabMessage.NewLeader(1, "server.1=a:1:2:observer\nserver.2=b:1:2\nversion=1"),
            new ZabMessage.UpToDate())) {
      actions.addAll(learner.onMessage(ZabRole.LEADER_CONNECTION, message, 0, 0));
    }

    assertEquals(
        new ZabAction.LeaveRole("a new config changed the leader or this server's role"),
        actions.get(actions.size() - 1));
    assertEquals(
        List.of(), actions.stream().filter(ZabAction.StartServing.class::isInstance).toList());
  }

  /**
   * The follower must resync after a zxid gap, because the leader would never resend the missing
   * transaction (ZOOKEEPER-4925).
   */
  @Test
  void followerDisconnectsFromLeaderOnZxidGapInProposals() {
    receive(
        new ZabMessage.LeaderInfo(1),
        new ZabMessage.Diff(0),
        new ZabMessage.NewLeader(1, ""),
        new ZabMessage.Proposal(txn(FIRST + 1)),
        new ZabMessage.Commit(FIRST + 1),
        new ZabMessage.UpToDate());
    assertEquals(
        List.of(new ZabAction.Log(txn(FIRST + 2))),
        receive(new ZabMessage.Proposal(txn(FIRST + 2))));
    assertEquals(
        List.of(
            new ZabAction.LeaveRole(
                "zxid out of sequence: transaction 0x100000004 was proposed after 0x100000002")),
        receive(new ZabMessage.Proposal(txn(FIRST + 4))));
  }

  private static LoggedTxn txnWithDigest(long zxid) {
    LoggedTxn txn = txn(zxid);
    return new LoggedTxn(txn.header(), txn.txn(), new TxnDigest(TxnDigest.VERSION, zxid));
  }
}
