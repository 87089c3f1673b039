package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Sends learners the history that they lack (Zab 1.0, synchronization). The history comes from the
 * in-memory cache of committed proposals, from the transaction log followed by that cache, or from
 * a snapshot. Owned by the ensemble lane.
 *
 * <p>The transaction log is searched asynchronously. The leader keeps serving, and transactions
 * committed in the meantime are sent from memory.
 *
 * <p>The leader's data tree may lag behind the last commit while a {@link ZabAction.ActivateConfig}
 * waits for the disk. The commits that are not yet applied have already been broadcast and are
 * never resent. A learner that connects at that moment must therefore receive them as part of its
 * sync.
 */
final class LearnerSyncSender {
  private final boolean forceSnapshotSync;
  private final Supplier<String> configText;
  private final ZnodeTree tree;
  private final CommittedProposalCache committedLog;
  private final OutstandingProposals proposals;
  private final ConnectedLearnerRegistry learners;

  /**
   * Creates the component that sends the leader's history to learners.
   *
   * @param forceSnapshotSync whether every learner is synced with SNAP
   * @param configText supplies the config text sent with NEWLEADER
   */
  LearnerSyncSender(
      boolean forceSnapshotSync,
      Supplier<String> configText,
      ZnodeTree tree,
      CommittedProposalCache committedLog,
      OutstandingProposals proposals,
      ConnectedLearnerRegistry learners) {
    this.forceSnapshotSync = forceSnapshotSync;
    this.configText = configText;
    this.tree = tree;
    this.committedLog = committedLog;
    this.proposals = proposals;
    this.learners = learners;
  }

  /**
   * Starts syncing a learner that has sent ACKEPOCH. The leader's own history must already be
   * fsynced.
   */
  void begin(ConnectedLearner learner, long epoch, List<ZabAction> actions) {
    if (!forceSnapshotSync && LearnerSyncPlan.mayBeOnDisk(learner.lastZxid, committedLog)) {
      actions.add(new ZabAction.SearchTxnLog(learner.connection, learner.lastZxid));
    } else {
      sendHistory(learner, planFromMemory(learner), epoch, actions);
    }
  }

  /**
   * Continues the sync after the transaction log was searched for the learner's last zxid.
   *
   * @param found whether all later transactions can be read from the log
   */
  void onLogSearched(ConnectedLearner learner, boolean found, long epoch, List<ZabAction> actions) {
    sendHistory(
        learner,
        found ? LearnerSyncPlan.fromDisk(committedLog) : planFromMemory(learner),
        epoch,
        actions);
  }

  private LearnerSyncPlan planFromMemory(ConnectedLearner learner) {
    long treeZxid = tree.lastZxid();
    long lastZxid = committedLog.committedZxid(treeZxid);
    LearnerSyncPlan plan =
        LearnerSyncPlan.of(learner.lastZxid, lastZxid, committedLog, forceSnapshotSync);
    return plan.kind() == LearnerSyncPlan.Kind.SNAP
        ? LearnerSyncPlan.snap(treeZxid, committedLog)
        : plan;
  }

  private void sendHistory(
      ConnectedLearner learner, LearnerSyncPlan plan, long epoch, List<ZabAction> actions) {
    List<Long> to = List.of(learner.connection);
    if (learner.observer && learners.isAtObserverSyncLimit(plan.kind())) {
      learners.remove(learner.connection);
      actions.add(
          new ZabAction.DropLearner(
              learner.connection,
              "too many concurrent observer syncs (leader.maxConcurrentSnapSyncs,"
                  + " leader.maxConcurrentDiffSyncs)"));
      return;
    }
    if (plan.kind() == LearnerSyncPlan.Kind.SNAP && !committedLog.hasAllAfter(plan.zxid())) {
      learners.remove(learner.connection);
      actions.add(
          new ZabAction.DropLearner(
              learner.connection,
              learner
                  + " must reconnect: cannot send a snapshot yet because the tree is only at zxid "
                  + Zxid.hex(plan.zxid())
                  + " and later commits are waiting for the disk"));
      return;
    }
    actions.add(
        new ZabAction.Send(
            to,
            switch (plan.kind()) {
              case DIFF -> new ZabMessage.Diff(plan.zxid());
              case TRUNC -> new ZabMessage.Trunc(plan.zxid());
              case SNAP ->
                  new ZabMessage.Snap(
                      new ZkSnapshotContents(
                          plan.zxid(), Map.copyOf(tree.sessions()), tree.image()));
            }));
    if (plan.startsFromTxnLog()) {
      actions.add(
          new ZabAction.SendFromTxnLog(
              learner.connection, learner.lastZxid, committedLog.firstZxid()));
    }
    for (LoggedTxn txn : plan.txns()) {
      actions.add(new ZabAction.Send(to, new ZabMessage.Proposal(txn)));
      actions.add(new ZabAction.Send(to, new ZabMessage.Commit(txn.zxid())));
    }
    actions.add(new ZabAction.Send(to, new ZabMessage.NewLeader(epoch, configText.get())));
    // Send a follower the outstanding proposals only after NEWLEADER. A ZooKeeper 3.6 follower
    // discards uncommitted proposals at NEWLEADER, and would then fail on their COMMIT
    // (ZOOKEEPER-4394). After this point, the learner receives the leader's normal broadcasts.
    if (!learner.observer) {
      for (PreparedZkTxn txn : proposals.all()) {
        actions.add(new ZabAction.Send(to, new ZabMessage.Proposal(txn.txn())));
      }
    }
    learner.stage = ConnectedLearner.Stage.SYNCING;
    learner.syncKind = plan.kind();
    learners.onChanged();
  }
}
