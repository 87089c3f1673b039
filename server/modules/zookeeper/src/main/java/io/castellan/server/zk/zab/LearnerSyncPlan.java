package io.castellan.server.zk.zab;

import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.List;

/**
 * The choice between DIFF, TRUNC and SNAP for one learner. It follows the rules of Apache ZooKeeper
 * 3.5 and later, so that mixed ensembles behave consistently.
 *
 * @param kind the sync mode
 * @param zxid the zxid in the DIFF, TRUNC or SNAP packet. For DIFF it is the leader's last zxid, or
 *     the learner's last zxid if the learner is up to date. For TRUNC it is the last zxid to keep.
 *     For SNAP it is the last zxid in the leader's data tree
 * @param txns the in-memory transactions sent after that packet
 * @param startsFromTxnLog whether older transactions from the transaction log are sent before
 *     {@code txns}
 */
record LearnerSyncPlan(Kind kind, long zxid, List<LoggedTxn> txns, boolean startsFromTxnLog) {
  enum Kind {
    DIFF,
    TRUNC,
    SNAP
  }

  private LearnerSyncPlan(Kind kind, long zxid, List<LoggedTxn> txns) {
    this(kind, zxid, txns, false);
  }

  /**
   * Returns whether the learner's last zxid is older than the in-memory committed log, in which
   * case it may still be found in the transaction log on disk.
   */
  static boolean mayBeOnDisk(long learnerZxid, CommittedProposalCache log) {
    return learnerZxid > 0 && !log.isEmpty() && learnerZxid < log.firstZxid();
  }

  /**
   * Returns a DIFF sync plan for a learner whose last zxid was found in the transaction log on
   * disk.
   */
  static LearnerSyncPlan fromDisk(CommittedProposalCache log) {
    return new LearnerSyncPlan(Kind.DIFF, log.lastZxid(), log.from(log.firstZxid()), true);
  }

  /**
   * Chooses between DIFF, TRUNC and SNAP for a learner, using only the in-memory committed log.
   *
   * @param learnerZxid the last zxid in the learner's log
   * @param lastZxid the leader's last committed zxid or, before its first commit, the zxid at which
   *     its tree started
   * @param log the leader's recently committed transactions
   * @param forceSnapshotSync whether every learner is synced with SNAP ({@code
   *     zookeeper.forceSnapshotSync})
   */
  static LearnerSyncPlan of(
      long learnerZxid, long lastZxid, CommittedProposalCache log, boolean forceSnapshotSync) {
    if (forceSnapshotSync) {
      return snap(lastZxid);
    }
    if (learnerZxid == lastZxid) {
      return new LearnerSyncPlan(Kind.DIFF, learnerZxid, List.of());
    }
    if (!log.isEmpty() && log.lastZxid() != lastZxid && !Zxid.isFirst(lastZxid)) {
      // The in-memory cache of committed proposals does not end at the leader's last zxid, so send
      // a SNAP instead of a DIFF.
      return snap(lastZxid);
    }
    long first = log.isEmpty() ? lastZxid : log.firstZxid();
    long last = log.isEmpty() ? lastZxid : log.lastZxid();
    if (learnerZxid > last && !Zxid.isFirst(learnerZxid)) {
      // A zxid with counter 0 only marks the start of an epoch and is in no transaction log. If the
      // leader's history ends at such a zxid, send SNAP instead of TRUNC. An Apache ZooKeeper
      // learner that truncated to that zxid would wrongly keep its next logged transaction.
      return Zxid.isFirst(last) ? snap(lastZxid) : new LearnerSyncPlan(Kind.TRUNC, last, List.of());
    }
    if (learnerZxid < first || learnerZxid > last) {
      return snap(lastZxid);
    }
    return withinCommittedLog(learnerZxid, lastZxid, log);
  }

  /**
   * Chooses how to sync a learner whose last zxid lies within the range of the in-memory committed
   * log.
   */
  private static LearnerSyncPlan withinCommittedLog(
      long learnerZxid, long lastZxid, CommittedProposalCache log) {
    List<LoggedTxn> from = log.from(learnerZxid);
    if (from.isEmpty()) {
      return snap(lastZxid);
    }
    long next = from.get(0).zxid();
    if (next == learnerZxid) {
      return new LearnerSyncPlan(Kind.DIFF, log.lastZxid(), from.subList(1, from.size()));
    }
    if (Zxid.isFirst(learnerZxid)) {
      // The learner's last zxid marks the start of an epoch in which it logged no writes, so it has
      // nothing to truncate.
      return new LearnerSyncPlan(Kind.DIFF, log.lastZxid(), from);
    }
    long before = log.lastBefore(learnerZxid);
    if (before < 0 || Zxid.epoch(next) != Zxid.epoch(learnerZxid)) {
      // Never truncate across an epoch boundary: the histories may have diverged much earlier.
      return snap(lastZxid);
    }
    return new LearnerSyncPlan(Kind.TRUNC, before, from);
  }

  /**
   * Returns a plan for a SNAP sync. The snapshot is followed by the committed transactions that the
   * leader has not yet applied to its data tree.
   */
  static LearnerSyncPlan snap(long treeZxid, CommittedProposalCache log) {
    return new LearnerSyncPlan(Kind.SNAP, treeZxid, log.from(treeZxid + 1));
  }

  private static LearnerSyncPlan snap(long lastZxid) {
    return new LearnerSyncPlan(Kind.SNAP, lastZxid, List.of());
  }
}
