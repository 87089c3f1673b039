package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.HeapSizes;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The learner's side of Zab's discovery and synchronization phases: sends FOLLOWERINFO or
 * OBSERVERINFO, then ACKEPOCH, receives the history, acknowledges NEWLEADER and waits for UPTODATE.
 *
 * <p>None of the history is written before NEWLEADER arrives. The order is then fixed: truncate or
 * replace the old state, log the new transactions, fsync, write currentEpoch, and finally send the
 * ACK. A learner that loses its leader or crashes midway has either its old history or a prefix of
 * the new one. ZOOKEEPER-3911, ZOOKEEPER-4643, ZOOKEEPER-4646 and ZOOKEEPER-4785 each result from
 * running one of these steps too early.
 */
public final class LearnerSyncReceiver {
  /** A DIFF may take this many times the heap of the committed log. */
  private static final int MAX_DIFF_FACTOR = 4;

  private final QuorumPeerLogPosition diskState;
  private final CommittedProposalCache committedLog;
  private final DataTreeOptions treeOptions;
  private final LearnerReconfigHandler reconfigHandler;

  /** Proposals that are not yet committed, in zxid order. */
  private final Deque<LoggedTxn> proposed = new ArrayDeque<>();

  /**
   * The committed transactions received during the sync, in zxid order. They are written to the
   * transaction log when NEWLEADER arrives.
   */
  private final List<LoggedTxn> history = new ArrayList<>();

  /** Transactions committed between NEWLEADER and UPTODATE. */
  private final Deque<LoggedTxn> committedAfterNewLeader = new ArrayDeque<>();

  /**
   * The zxids of the transactions logged after NEWLEADER. The ACK of NEWLEADER does not cover them,
   * so each needs its own ACK.
   */
  private final List<Long> loggedAfterNewLeader = new ArrayList<>();

  private boolean txnLogEnabled = true;
  private Stage stage = Stage.AWAITING_LEADER_INFO;
  private @Nullable ZabMessage syncStart;
  private long historyBytes;
  private long epoch;
  private long lastZxid;

  /** Proposals up to this zxid are already contained in the leader's snapshot. */
  private long snapshotZxid;

  private enum Stage {
    AWAITING_LEADER_INFO,
    EPOCH_ACKED,
    SYNCING,
    NEW_LEADER_ACKED,
    UP_TO_DATE
  }

  /** The last reconfig committed during the sync, if any. */
  private ZabMessage.@Nullable InformAndActivate reconfig;

  public LearnerSyncReceiver(
      QuorumPeerLogPosition diskState,
      CommittedProposalCache committedLog,
      DataTreeOptions treeOptions,
      LearnerReconfigHandler reconfigHandler) {
    this.diskState = diskState;
    this.reconfigHandler = reconfigHandler;
    this.treeOptions = treeOptions;
    this.committedLog = committedLog;
    this.lastZxid = diskState.lastZxid();
  }

  CommittedProposalCache committedLog() {
    return committedLog;
  }

  LearnerReconfigHandler reconfigHandler() {
    return reconfigHandler;
  }

  List<ZabAction> begin(boolean observer) {
    return List.of(
        toLeader(
            new ZabMessage.LearnerInfo(
                diskState.serverId(),
                observer,
                diskState.acceptedEpoch(),
                reconfigHandler.version())));
  }

  /**
   * Stops this learner from writing a transaction log, so that it persists only snapshots. It then
   * does not update the currentEpoch file either, because a new currentEpoch would falsely imply
   * that the leader's history is on disk.
   */
  void disableTxnLog() {
    txnLogEnabled = false;
  }

  ZabPhase phase() {
    return switch (stage) {
      case AWAITING_LEADER_INFO -> ZabPhase.DISCOVERY;
      case EPOCH_ACKED, SYNCING, NEW_LEADER_ACKED -> ZabPhase.SYNCHRONIZATION;
      case UP_TO_DATE -> ZabPhase.BROADCAST;
    };
  }

  boolean isUpToDate() {
    return stage == Stage.UP_TO_DATE;
  }

  /**
   * Returns whether NEWLEADER has arrived, after which {@code syncLimit} applies instead of {@code
   * initLimit}.
   */
  boolean isSynced() {
    return stage.compareTo(Stage.NEW_LEADER_ACKED) >= 0;
  }

  long epoch() {
    return epoch;
  }

  /**
   * Returns the last zxid of the leader's history, or the first zxid of the new epoch if that is
   * higher.
   */
  long lastZxid() {
    return Math.max(lastZxid, Zxid.first(epoch));
  }

  /**
   * Returns the uncommitted proposals received during the sync with the leader, in zxid order. The
   * follower commits them later, when their COMMIT arrives.
   */
  Deque<LoggedTxn> proposed() {
    return proposed;
  }

  /**
   * Returns the zxids of the transactions that this learner logged after it received NEWLEADER,
   * whether or not they are committed.
   */
  List<Long> loggedAfterNewLeader() {
    return loggedAfterNewLeader;
  }

  List<ZabAction> onMessage(ZabMessage message) {
    return switch (stage) {
      case AWAITING_LEADER_INFO -> onLeaderInfo(message);
      case EPOCH_ACKED -> onSyncStart(message);
      case SYNCING, NEW_LEADER_ACKED -> onHistory(message);
      case UP_TO_DATE -> unexpectedMessage(message);
    };
  }

  private List<ZabAction> onLeaderInfo(ZabMessage message) {
    if (!(message instanceof ZabMessage.LeaderInfo leaderInfo)) {
      return unexpectedMessage(message);
    }
    epoch = leaderInfo.epoch();
    if (epoch < 0) {
      return leave("the leader proposed invalid epoch " + epoch + " (expected: >= 0)");
    }
    if (epoch < diskState.currentEpoch()) {
      return List.of(new ZabAction.LeaveOnStaleLeaderEpoch(epoch));
    }
    if (epoch < diskState.acceptedEpoch()) {
      return leave(
          "the leader proposed epoch "
              + epoch
              + ", which is lower than this server's acceptedEpoch (expected: >= "
              + diskState.acceptedEpoch()
              + ")");
    }
    stage = Stage.EPOCH_ACKED;
    if (epoch == diskState.acceptedEpoch()) {
      // This server has already accepted this epoch, possibly from another leader. Mark the
      // ACKEPOCH as ALREADY_ACCEPTED, so that this server is not counted in the quorums of two
      // leaders of the same epoch.
      return List.of(ackEpoch(ZabMessage.AckEpoch.ALREADY_ACCEPTED));
    }
    long claimedEpoch =
        diskState.abstains() ? ZabMessage.AckEpoch.ALREADY_ACCEPTED : diskState.currentEpoch();
    return List.of(new ZabAction.WriteAcceptedEpoch(epoch), ackEpoch(claimedEpoch));
  }

  private ZabAction ackEpoch(long currentEpoch) {
    long claimedZxid = diskState.needsFullSync() ? 0 : diskState.lastZxid();
    return toLeader(new ZabMessage.AckEpoch(claimedZxid, currentEpoch));
  }

  private List<ZabAction> onSyncStart(ZabMessage message) {
    if (message instanceof ZabMessage.Trunc truncate) {
      if (!txnLogEnabled || truncate.zxid() < diskState.oldestZxid()) {
        return List.of(
            new ZabAction.RequireFullSync(),
            new ZabAction.LeaveRole(
                "a full sync is needed: the leader sent TRUNC to zxid "
                    + Zxid.hex(truncate.zxid())
                    + ", which this server cannot roll back to; its oldest snapshot is at zxid "
                    + Zxid.hex(diskState.oldestZxid())));
      }
      lastZxid = truncate.zxid();
    } else if (message instanceof ZabMessage.Snap snap) {
      snapshotZxid = snap.image().zxid();
      lastZxid = snapshotZxid;
    } else if (!(message instanceof ZabMessage.Diff)) {
      return unexpectedMessage(message);
    } else if (diskState.needsFullSync()) {
      lastZxid = 0;
    }
    syncStart = message;
    stage = Stage.SYNCING;
    return List.of();
  }

  private List<ZabAction> onHistory(ZabMessage message) {
    if (isInSnapshot(message)) {
      return List.of();
    }
    if (historyBytes > MAX_DIFF_FACTOR * committedLog.maxBytes()
        && stage == Stage.SYNCING
        && !(syncStart instanceof ZabMessage.Snap)
        && !diskState.needsFullSync()) {
      // The history waits in memory for NEWLEADER, and can be far larger than the tree.
      return List.of(
          new ZabAction.RequireFullSync(),
          new ZabAction.LeaveRole(
              "a full sync is needed: the leader's DIFF is too large for the heap"));
    }
    if (message instanceof ZabMessage.Proposal proposal) {
      if (!advanceIfNext(proposal.txn())) {
        return outOfOrder(proposal.txn().zxid());
      }
      proposed.add(stripDigestAfterSnap(proposal.txn()));
    } else if (message instanceof ZabMessage.Commit commit) {
      return onCommit(commit.zxid());
    } else if (message instanceof ZabMessage.CommitAndActivate commit) {
      LoggedTxn first = proposed.peek();
      if (first != null) {
        reconfig = new ZabMessage.InformAndActivate(first, commit.leader());
      }
      return onCommit(commit.zxid());
    } else if (message instanceof ZabMessage.Inform inform) {
      return onInform(inform.txn());
    } else if (message instanceof ZabMessage.InformAndActivate inform) {
      reconfig = inform;
      return onInform(inform.txn());
    } else if (message instanceof ZabMessage.NewLeader newLeader && stage == Stage.SYNCING) {
      return onNewLeader(newLeader);
    } else if (message instanceof ZabMessage.UpToDate && stage == Stage.NEW_LEADER_ACKED) {
      return onUpToDate();
    } else {
      return unexpectedMessage(message);
    }
    return List.of();
  }

  /**
   * Returns whether the snapshot received from the leader already contains the message's
   * transaction. That can happen with an Apache ZooKeeper leader, which queues the proposals for a
   * learner before it serializes the snapshot.
   */
  private boolean isInSnapshot(ZabMessage message) {
    return message instanceof ZabMessage.TxnMessage txnMessage && txnMessage.zxid() <= snapshotZxid;
  }

  /**
   * Removes the digest from a transaction that the leader sends during a SNAP sync. An Apache
   * ZooKeeper snapshot is fuzzy and may already include later transactions, so digests cannot be
   * checked before NEWLEADER.
   */
  private LoggedTxn stripDigestAfterSnap(LoggedTxn txn) {
    return syncStart instanceof ZabMessage.Snap
        ? new LoggedTxn(txn.header(), txn.txn(), null)
        : txn;
  }

  private List<ZabAction> onCommit(long zxid) {
    LoggedTxn first = proposed.poll();
    if (first == null || first.zxid() != zxid) {
      return outOfOrder(zxid);
    }
    onCommitted(first);
    return List.of();
  }

  private List<ZabAction> onInform(LoggedTxn txn) {
    if (!advanceIfNext(txn)) {
      return outOfOrder(txn.zxid());
    }
    onCommitted(stripDigestAfterSnap(txn));
    return List.of();
  }

  /**
   * Records this transaction's zxid as the last one received from the leader. Returns false if the
   * zxid is out of sequence: it is not higher than the previous zxid, or it skips one within an
   * epoch (ZOOKEEPER-4925).
   */
  private boolean advanceIfNext(LoggedTxn txn) {
    boolean next =
        txn.zxid() > lastZxid
            && (Zxid.epoch(txn.zxid()) != Zxid.epoch(lastZxid) || txn.zxid() == lastZxid + 1);
    lastZxid = txn.zxid();
    return next;
  }

  private void onCommitted(LoggedTxn txn) {
    if (stage == Stage.SYNCING) {
      history.add(txn);
      historyBytes += HeapSizes.txn(txn.txn());
    } else {
      committedAfterNewLeader.add(txn);
    }
  }

  private List<ZabAction> onNewLeader(ZabMessage.NewLeader newLeader) {
    if (newLeader.epoch() != epoch) {
      return leave(
          "the leader sent NEWLEADER for epoch "
              + newLeader.epoch()
              + " (expected: "
              + epoch
              + ")");
    }
    stage = Stage.NEW_LEADER_ACKED;
    List<ZabAction> actions = new ArrayList<>();
    if (syncStart instanceof ZabMessage.Trunc truncate) {
      actions.add(new ZabAction.TruncateTo(truncate.zxid()));
      committedLog.clear();
    } else if (syncStart instanceof ZabMessage.Snap snap) {
      actions.add(new ZabAction.InstallSnapshot(snap.image()));
      committedLog.clear();
    }
    if (syncStart instanceof ZabMessage.Diff && diskState.needsFullSync()) {
      actions.add(new ZabAction.InstallSnapshot(historyAsSnapshot()));
      committedLog.clear();
      history.clear();
    }
    syncStart = null;
    history.forEach(txn -> log(txn, actions));
    actions.add(new ZabAction.Fsync());
    history.forEach(txn -> actions.add(apply(txn)));
    history.clear();
    if (!reconfigHandler.onNewLeader(newLeader.config(), actions)) {
      return actions;
    }
    if (txnLogEnabled) {
      actions.add(new ZabAction.WriteCurrentEpoch(epoch));
    }
    actions.add(ackNewLeader());
    return actions;
  }

  /**
   * Builds a snapshot from the transactions of a DIFF sync. Used when the DIFF contains the
   * leader's entire history, so that this learner can install the history atomically.
   */
  private ZkSnapshotContents historyAsSnapshot() {
    ZnodeTree tree = new ZnodeTree(treeOptions);
    history.forEach(tree::apply);
    return new ZkSnapshotContents(tree.lastZxid(), Map.copyOf(tree.sessions()), tree.image());
  }

  /**
   * Logs the transactions received since NEWLEADER in zxid order, committed ones first, and starts
   * serving.
   */
  private List<ZabAction> onUpToDate() {
    stage = Stage.UP_TO_DATE;
    List<ZabAction> actions = new ArrayList<>();
    for (Collection<LoggedTxn> txns : List.of(committedAfterNewLeader, proposed)) {
      for (LoggedTxn txn : txns) {
        reconfigHandler.onProposal(txn, actions);
        log(txn, actions);
      }
    }
    committedAfterNewLeader.forEach(txn -> loggedAfterNewLeader.add(txn.zxid()));
    proposed.forEach(txn -> loggedAfterNewLeader.add(txn.zxid()));
    committedAfterNewLeader.forEach(txn -> actions.add(apply(txn)));
    committedAfterNewLeader.clear();
    if (!reconfigHandler.onEstablished(proposed, actions)) {
      return actions;
    }
    // Acknowledge NEWLEADER a second time after UPTODATE, as every Apache ZooKeeper release does.
    actions.add(ackNewLeader());
    actions.add(new ZabAction.StartServing(epoch, ZabAction.StartServing.KEEP_ZXID));
    if (reconfig != null) {
      actions.addAll(reconfigHandler.onCommitted(reconfig.txn(), reconfig.leader(), List.of()));
    }
    return actions;
  }

  private void log(LoggedTxn txn, List<ZabAction> actions) {
    if (txnLogEnabled) {
      actions.add(new ZabAction.Log(txn));
    }
  }

  private ZabAction apply(LoggedTxn txn) {
    committedLog.add(txn);
    return new ZabAction.Apply(txn);
  }

  private ZabAction ackNewLeader() {
    return toLeader(new ZabMessage.Ack(Zxid.first(epoch)));
  }

  private List<ZabAction> outOfOrder(long zxid) {
    return leave("zxid out of sequence: the leader's history has a gap before " + Zxid.hex(zxid));
  }

  private List<ZabAction> unexpectedMessage(ZabMessage message) {
    return leave("unexpected message from the leader: " + message.getClass().getSimpleName());
  }

  private static List<ZabAction> leave(String reason) {
    return List.of(new ZabAction.LeaveRole(reason));
  }

  static ZabAction toLeader(ZabMessage message) {
    return new ZabAction.Send(List.of(ZabRole.LEADER_CONNECTION), message);
  }
}
