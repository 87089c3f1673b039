package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Sends learners the history that they lack (Zab 1.0, synchronization): from the committed log in
 * memory, from the transaction log followed by the committed log, or as a snapshot. Owned by the
 * ensemble lane.
 *
 * <p>The transaction log is searched asynchronously. The leader keeps serving, and transactions
 * committed in the meantime are sent from memory.
 *
 * <p>The tree may lag behind the last commit, because a {@link Step.Activate} that waits for the
 * disk blocks the steps that apply transactions. The other learners already have those commits and
 * they are never resent, so a learner that connects at that moment must receive them as part of its
 * sync.
 */
final class HistorySender {
  private final boolean forceSnapshot;
  private final SyncLimits limits;
  private final Supplier<String> config;
  private final ZnodeTree tree;
  private final CommittedLog committedLog;
  private final Proposals proposals;
  private final LearnerTable learners;

  /**
   * Creates a sender.
   *
   * @param forceSnapshot whether every learner is synced with SNAP
   * @param config supplies the config text sent with NEWLEADER
   */
  HistorySender(
      boolean forceSnapshot,
      SyncLimits limits,
      Supplier<String> config,
      ZnodeTree tree,
      CommittedLog committedLog,
      Proposals proposals,
      LearnerTable learners) {
    this.forceSnapshot = forceSnapshot;
    this.limits = limits;
    this.config = config;
    this.tree = tree;
    this.committedLog = committedLog;
    this.proposals = proposals;
    this.learners = learners;
  }

  /**
   * Starts syncing a learner that has sent ACKEPOCH. The leader's own history must already be
   * fsynced.
   */
  void begin(Learner learner, long epoch, List<Step> steps) {
    if (!forceSnapshot && SyncPlan.mayBeOnDisk(learner.lastZxid, committedLog)) {
      steps.add(new Step.SearchLog(learner.connection, learner.lastZxid));
    } else {
      hand(learner, planned(learner), epoch, steps);
    }
  }

  /**
   * Continues the sync after the transaction log was searched for the learner's last zxid.
   *
   * @param found whether all later transactions can be read from the log
   */
  void onLogSearched(Learner learner, boolean found, long epoch, List<Step> steps) {
    hand(learner, found ? SyncPlan.fromDisk(committedLog) : planned(learner), epoch, steps);
  }

  private SyncPlan planned(Learner learner) {
    long treeZxid = tree.lastZxid();
    long lastZxid = committedLog.committedZxid(treeZxid);
    SyncPlan plan = SyncPlan.of(learner.lastZxid, lastZxid, committedLog, forceSnapshot);
    return plan.kind() == SyncPlan.Kind.SNAP ? SyncPlan.snap(treeZxid, committedLog) : plan;
  }

  private void hand(Learner learner, SyncPlan plan, long epoch, List<Step> steps) {
    List<Long> to = List.of(learner.connection);
    if (learner.observer && learners.observersSyncing(plan.kind()) >= limits.of(plan.kind())) {
      learners.remove(learner.connection);
      steps.add(
          new Step.Drop(
              learner.connection,
              "too many concurrent observer syncs (leader.maxConcurrentSnapSyncs,"
                  + " leader.maxConcurrentDiffSyncs)"));
      return;
    }
    if (plan.kind() == SyncPlan.Kind.SNAP && !committedLog.hasAllAfter(plan.zxid())) {
      learners.remove(learner.connection);
      steps.add(
          new Step.Drop(
              learner.connection,
              learner
                  + " must reconnect: cannot send a snapshot yet because the tree is only at zxid "
                  + Zxid.hex(plan.zxid())
                  + " and later commits are waiting for the disk"));
      return;
    }
    steps.add(
        new Step.Send(
            to,
            switch (plan.kind()) {
              case DIFF -> new PeerMessage.Diff(plan.zxid());
              case TRUNC -> new PeerMessage.Truncate(plan.zxid());
              case SNAP ->
                  new PeerMessage.WholeState(
                      new SnapshotImage(plan.zxid(), Map.copyOf(tree.sessions()), tree.image()));
            }));
    if (plan.begunOnDisk()) {
      steps.add(
          new Step.SendLogged(learner.connection, learner.lastZxid, committedLog.firstZxid()));
    }
    for (LoggedTxn txn : plan.txns()) {
      steps.add(new Step.Send(to, new PeerMessage.Proposal(txn)));
      steps.add(new Step.Send(to, new PeerMessage.Commit(txn.zxid())));
    }
    steps.add(new Step.Send(to, new PeerMessage.HistoryEnd(epoch, config.get())));
    // From here on the learner receives all new traffic, which continues from what was just sent.
    // Observers receive only committed transactions. Outstanding proposals are sent after NEWLEADER
    // because a 3.6 follower discards uncommitted proposals on NEWLEADER and then fails on their
    // COMMIT (ZOOKEEPER-4394).
    if (!learner.observer) {
      for (PlannedTxn txn : proposals.all()) {
        steps.add(new Step.Send(to, new PeerMessage.Proposal(txn.txn())));
      }
    }
    learner.stage = Learner.Stage.SYNCING;
    learner.syncedBy = plan.kind();
    learners.onChanged();
  }
}
