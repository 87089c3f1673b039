package io.castellan.server.zk.ensemble;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.Membership;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.TreeRules;
import io.castellan.server.zk.tree.ZnodeTree;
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

class FollowingTest {
  private static final long FIRST = Zxid.first(1);

  private static final Membership MEMBERS =
      Membership.of(Map.of("server.1", "a:2888:3888", "server.2", "b:2888:3888"));

  private static final TreeRules RULES = new TreeRules(true, false, false);

  private final Following following =
      new Following(
          new Standing(1, 0, 0, 0, 0, false),
          new EnsembleTimes(2000, 10, 5),
          new CommittedLog(500),
          RULES,
          new LearnerRoster(new Roster(MEMBERS, MEMBERS, false), 1, 2),
          Map::of,
          0);

  private static LoggedTxn txn(long zxid) {
    return new LoggedTxn(
        new TxnHeader(7, 1, zxid, 0, OpCode.CREATE.code()),
        new CreateTxn("/n" + zxid, null, Acl.OPEN, false, 1),
        null);
  }

  private List<Step> hear(PeerMessage... messages) {
    List<Step> steps = new ArrayList<>();
    for (PeerMessage message : messages) {
      steps.addAll(following.onMessage(Role.LEADER, message, 0, 0));
    }
    return steps;
  }

  private static List<Long> acknowledged(List<Step> steps) {
    List<Long> zxids = new ArrayList<>();
    for (Step step : steps) {
      if (step instanceof Step.Send send && send.message() instanceof PeerMessage.Ack ack) {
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
  void acksProposalsCommittedBeforeLocalFsync() {
    hear(
        new PeerMessage.NewEpoch(1),
        new PeerMessage.Diff(0),
        new PeerMessage.HistoryEnd(1, ""),
        new PeerMessage.Proposal(txn(FIRST + 1)),
        new PeerMessage.Commit(FIRST + 1),
        new PeerMessage.Proposal(txn(FIRST + 2)),
        new PeerMessage.UpToDate());
    assertEquals(List.of(FIRST + 1), acknowledged(following.onForced(FIRST + 1)));
    hear(
        new PeerMessage.Commit(FIRST + 2),
        new PeerMessage.Proposal(txn(FIRST + 3)),
        new PeerMessage.Commit(FIRST + 3),
        new PeerMessage.Proposal(txn(FIRST + 4)));
    assertEquals(
        List.of(FIRST + 2, FIRST + 3, FIRST + 4), acknowledged(following.onForced(FIRST + 4)));
    assertEquals(List.of(), acknowledged(following.onForced(FIRST + 4)));
  }

  /**
   * An Apache ZooKeeper leader keeps applying transactions after it has queued a learner's
   * proposals.
   */
  @Test
  void skipsProposalsAlreadyContainedInSnapshot() {
    SnapshotImage state = new SnapshotImage(FIRST + 2, Map.of(), new ZnodeTree(RULES).image());
    List<Step> steps =
        hear(
            new PeerMessage.NewEpoch(1),
            new PeerMessage.WholeState(state),
            new PeerMessage.Proposal(digested(FIRST + 1)),
            new PeerMessage.Commit(FIRST + 1),
            new PeerMessage.Proposal(digested(FIRST + 2)),
            new PeerMessage.Proposal(digested(FIRST + 3)),
            new PeerMessage.Commit(FIRST + 2),
            new PeerMessage.Commit(FIRST + 3),
            new PeerMessage.HistoryEnd(1, ""),
            new PeerMessage.UpToDate());

    assertEquals(List.of(), steps.stream().filter(Step.Leave.class::isInstance).toList());
    assertEquals(
        List.of(txn(FIRST + 3)), // the digest is dropped because the snapshot may be fuzzy
        steps.stream()
            .filter(Step.Log.class::isInstance)
            .map(step -> ((Step.Log) step).txn())
            .toList());
  }

  /** A snapshot transfer may take longer than {@code initLimit}. */
  @Test
  void doesNotTimeOutWhileSnapshotTransferMakesProgress() {
    hear(new PeerMessage.NewEpoch(1));
    for (long nowMs = 15_000; nowMs < 100_000; nowMs += 15_000) {
      following.onMoved(Role.LEADER, nowMs);
      assertEquals(List.of(), following.onTick(nowMs + 10_000));
    }
    assertEquals(1, following.onTick(200_000).size());
  }

  /** The config sent with NEWLEADER turns this follower into an observer. */
  @Test
  void leavesRoleWithoutServingWhenConfigMakesItAnObserver() {
    Roster roster = new Roster(MEMBERS, MEMBERS, true);
    Following learner =
        new Following(
            new Standing(1, 0, 0, 0, 0, false),
            new EnsembleTimes(2000, 10, 5),
            new CommittedLog(500),
            RULES,
            new LearnerRoster(roster, 1, 2),
            Map::of,
            0);
    List<Step> steps = new ArrayList<>();
    for (PeerMessage message :
        List.of(
            new PeerMessage.NewEpoch(1),
            new PeerMessage.Diff(0),
            new PeerMessage.HistoryEnd(1, "server.1=a:1:2:observer\nserver.2=b:1:2\nversion=1"),
            new PeerMessage.UpToDate())) {
      steps.addAll(learner.onMessage(Role.LEADER, message, 0, 0));
    }

    assertEquals(
        new Step.Leave("a new config changed the leader or this server's role"),
        steps.get(steps.size() - 1));
    assertEquals(List.of(), steps.stream().filter(Step.Serve.class::isInstance).toList());
  }

  /** ZOOKEEPER-4925: the missing transaction would never be resent. */
  @Test
  void leavesLeaderOnZxidGapInProposals() {
    hear(
        new PeerMessage.NewEpoch(1),
        new PeerMessage.Diff(0),
        new PeerMessage.HistoryEnd(1, ""),
        new PeerMessage.Proposal(txn(FIRST + 1)),
        new PeerMessage.Commit(FIRST + 1),
        new PeerMessage.UpToDate());
    assertEquals(
        List.of(new Step.Log(txn(FIRST + 2))), hear(new PeerMessage.Proposal(txn(FIRST + 2))));
    assertEquals(
        List.of(
            new Step.Leave(
                "zxid out of sequence: transaction 0x100000004 was proposed after 0x100000002")),
        hear(new PeerMessage.Proposal(txn(FIRST + 4))));
  }

  private static LoggedTxn digested(long zxid) {
    LoggedTxn txn = txn(zxid);
    return new LoggedTxn(txn.header(), txn.txn(), new TxnDigest(TxnDigest.VERSION, zxid));
  }
}
