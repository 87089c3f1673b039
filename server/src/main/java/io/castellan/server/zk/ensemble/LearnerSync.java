package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.TreeRules;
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
final class LearnerSync {
  private final Standing standing;
  private final boolean observer;
  private final CommittedLog committedLog;
  private final TreeRules rules;
  private final LearnerRoster config;

  /** Proposals that are not yet committed, in zxid order. */
  private final Deque<LoggedTxn> proposed = new ArrayDeque<>();

  /** Committed transactions in zxid order, to be logged on NEWLEADER. */
  private final List<LoggedTxn> history = new ArrayList<>();

  /** Transactions committed between NEWLEADER and UPTODATE. */
  private final Deque<LoggedTxn> early = new ArrayDeque<>();

  /** Zxids logged after NEWLEADER, each of which needs its own ACK. */
  private final List<Long> afterHistory = new ArrayList<>();

  private boolean logs = true;
  private Stage stage = Stage.INTRODUCED;
  private @Nullable PeerMessage base;
  private long epoch;
  private long lastZxid;

  /** Proposals up to this zxid are already contained in the leader's snapshot. */
  private long stateZxid;

  private enum Stage {
    INTRODUCED,
    PROMISED,
    TAKING_HISTORY,
    HISTORY_TAKEN,
    UP_TO_DATE
  }

  /** The last reconfig committed during the sync, if any. */
  private PeerMessage.@Nullable InformAndActivate reconfig;

  LearnerSync(
      Standing standing,
      boolean observer,
      CommittedLog committedLog,
      TreeRules rules,
      LearnerRoster config) {
    this.standing = standing;
    this.config = config;
    this.rules = rules;
    this.observer = observer;
    this.committedLog = committedLog;
    this.lastZxid = standing.lastZxid();
  }

  List<Step> begin() {
    return List.of(
        toLeader(
            new PeerMessage.Introduction(
                standing.serverId(), observer, standing.acceptedEpoch(), config.version())));
  }

  /**
   * Persists only snapshots. currentEpoch is not written either, because it would claim a history
   * that is not on disk.
   */
  void logNothing() {
    logs = false;
  }

  ZabPhase phase() {
    return switch (stage) {
      case INTRODUCED -> ZabPhase.DISCOVERY;
      case PROMISED, TAKING_HISTORY, HISTORY_TAKEN -> ZabPhase.SYNCHRONIZATION;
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
  boolean hasHistory() {
    return stage.compareTo(Stage.HISTORY_TAKEN) >= 0;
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

  /** Returns the uncommitted proposals in zxid order, for the follower role to take over. */
  Deque<LoggedTxn> proposed() {
    return proposed;
  }

  /** Returns the zxids logged after NEWLEADER, whether committed or not. */
  List<Long> afterHistory() {
    return afterHistory;
  }

  List<Step> onMessage(PeerMessage message) {
    return switch (stage) {
      case INTRODUCED -> onEpoch(message);
      case PROMISED -> onBase(message);
      case TAKING_HISTORY, HISTORY_TAKEN -> onHistory(message);
      case UP_TO_DATE -> outOfTurn(message);
    };
  }

  private List<Step> onEpoch(PeerMessage message) {
    if (!(message instanceof PeerMessage.NewEpoch asked)) {
      return outOfTurn(message);
    }
    epoch = asked.epoch();
    if (epoch < 0) {
      return leave("the leader proposed invalid epoch " + epoch + " (expected: >= 0)");
    }
    if (epoch < standing.currentEpoch()) {
      return List.of(new Step.LeaveAsStranger(epoch));
    }
    if (epoch < standing.acceptedEpoch()) {
      return leave(
          "the leader proposed epoch "
              + epoch
              + ", which is lower than this server's acceptedEpoch (expected: >= "
              + standing.acceptedEpoch()
              + ")");
    }
    stage = Stage.PROMISED;
    if (epoch == standing.acceptedEpoch()) {
      // This epoch was accepted earlier, possibly from another leader, and must not count toward
      // two quorums.
      return List.of(promise(PeerMessage.EpochPromise.PROMISED_BEFORE));
    }
    return List.of(new Step.WriteAcceptedEpoch(epoch), promise(standing.currentEpoch()));
  }

  private Step promise(long currentEpoch) {
    long claimedZxid = standing.startsAnew() ? 0 : standing.lastZxid();
    return toLeader(new PeerMessage.EpochPromise(claimedZxid, currentEpoch));
  }

  private List<Step> onBase(PeerMessage message) {
    if (message instanceof PeerMessage.Truncate truncate) {
      if (!logs || truncate.zxid() < standing.oldestZxid()) {
        return List.of(
            new Step.StartAnew(),
            new Step.Leave(
                "a full sync is needed: the leader sent TRUNC to zxid "
                    + Zxid.hex(truncate.zxid())
                    + ", which this server cannot roll back to; its oldest snapshot is at zxid "
                    + Zxid.hex(standing.oldestZxid())));
      }
      lastZxid = truncate.zxid();
    } else if (message instanceof PeerMessage.WholeState whole) {
      stateZxid = whole.image().zxid();
      lastZxid = stateZxid;
    } else if (!(message instanceof PeerMessage.Diff)) {
      return outOfTurn(message);
    } else if (standing.startsAnew()) {
      lastZxid = 0;
    }
    base = message;
    stage = Stage.TAKING_HISTORY;
    return List.of();
  }

  private List<Step> onHistory(PeerMessage message) {
    if (isInState(message)) {
      return List.of();
    }
    if (message instanceof PeerMessage.Proposal proposal) {
      if (!isNext(proposal.txn())) {
        return outOfOrder(proposal.txn().zxid());
      }
      proposed.add(received(proposal.txn()));
    } else if (message instanceof PeerMessage.Commit commit) {
      return onCommit(commit.zxid());
    } else if (message instanceof PeerMessage.CommitAndActivate commit) {
      LoggedTxn first = proposed.peek();
      if (first != null) {
        reconfig = new PeerMessage.InformAndActivate(first, commit.leader());
      }
      return onCommit(commit.zxid());
    } else if (message instanceof PeerMessage.Inform inform) {
      return onInform(inform.txn());
    } else if (message instanceof PeerMessage.InformAndActivate inform) {
      reconfig = inform;
      return onInform(inform.txn());
    } else if (message instanceof PeerMessage.HistoryEnd end && stage == Stage.TAKING_HISTORY) {
      return onHistoryEnd(end);
    } else if (message instanceof PeerMessage.UpToDate && stage == Stage.HISTORY_TAKEN) {
      return onUpToDate();
    } else {
      return outOfTurn(message);
    }
    return List.of();
  }

  /**
   * An Apache ZooKeeper leader queues a learner's proposals first and keeps applying them until it
   * serializes the snapshot, so the snapshot may already contain them.
   */
  private boolean isInState(PeerMessage message) {
    return message instanceof PeerMessage.OfTxn one && one.zxid() <= stateZxid;
  }

  /**
   * Drops the digest of a transaction that follows a SNAP. Apache ZooKeeper sends a fuzzy snapshot
   * that may include later transactions, so digests cannot be checked before NEWLEADER.
   */
  private LoggedTxn received(LoggedTxn txn) {
    return base instanceof PeerMessage.WholeState
        ? new LoggedTxn(txn.header(), txn.txn(), null)
        : txn;
  }

  private List<Step> onCommit(long zxid) {
    LoggedTxn first = proposed.poll();
    if (first == null || first.zxid() != zxid) {
      return outOfOrder(zxid);
    }
    onCommitted(first);
    return List.of();
  }

  private List<Step> onInform(LoggedTxn txn) {
    if (!isNext(txn)) {
      return outOfOrder(txn.zxid());
    }
    onCommitted(received(txn));
    return List.of();
  }

  /** Checks that there is no zxid gap within an epoch (ZOOKEEPER-4925). */
  private boolean isNext(LoggedTxn txn) {
    boolean next =
        txn.zxid() > lastZxid
            && (Zxid.epoch(txn.zxid()) != Zxid.epoch(lastZxid) || txn.zxid() == lastZxid + 1);
    lastZxid = txn.zxid();
    return next;
  }

  private void onCommitted(LoggedTxn txn) {
    if (stage == Stage.TAKING_HISTORY) {
      history.add(txn);
    } else {
      early.add(txn);
    }
  }

  private List<Step> onHistoryEnd(PeerMessage.HistoryEnd end) {
    if (end.epoch() != epoch) {
      return leave(
          "the leader sent NEWLEADER for epoch " + end.epoch() + " (expected: " + epoch + ")");
    }
    stage = Stage.HISTORY_TAKEN;
    List<Step> steps = new ArrayList<>();
    if (base instanceof PeerMessage.Truncate truncate) {
      steps.add(new Step.TruncateTo(truncate.zxid()));
      committedLog.clear();
    } else if (base instanceof PeerMessage.WholeState whole) {
      steps.add(new Step.Install(whole.image()));
      committedLog.clear();
    }
    if (base instanceof PeerMessage.Diff && standing.startsAnew()) {
      steps.add(new Step.Install(wholeHistory()));
      committedLog.clear();
      history.clear();
    }
    base = null;
    history.forEach(txn -> log(txn, steps));
    steps.add(new Step.Force());
    history.forEach(txn -> steps.add(apply(txn)));
    history.clear();
    if (!config.onHistoryEnd(end.config(), steps)) {
      return steps;
    }
    if (logs) {
      steps.add(new Step.WriteCurrentEpoch(epoch));
    }
    steps.add(acknowledge());
    return steps;
  }

  /**
   * Builds a snapshot from a DIFF that starts at the first transaction, so that the history is
   * installed atomically.
   */
  private SnapshotImage wholeHistory() {
    ZnodeTree tree = new ZnodeTree(rules);
    history.forEach(tree::apply);
    return new SnapshotImage(tree.lastZxid(), Map.copyOf(tree.sessions()), tree.image());
  }

  /**
   * Logs the transactions received since NEWLEADER in zxid order, committed ones first, and starts
   * serving.
   */
  private List<Step> onUpToDate() {
    stage = Stage.UP_TO_DATE;
    List<Step> steps = new ArrayList<>();
    for (Collection<LoggedTxn> txns : List.of(early, proposed)) {
      for (LoggedTxn txn : txns) {
        config.onProposal(txn, steps);
        log(txn, steps);
      }
    }
    early.forEach(txn -> afterHistory.add(txn.zxid()));
    proposed.forEach(txn -> afterHistory.add(txn.zxid()));
    early.forEach(txn -> steps.add(apply(txn)));
    early.clear();
    if (!config.onEstablished(proposed, steps)) {
      return steps;
    }
    steps.add(acknowledge()); // every Apache ZooKeeper release sends this second ACK
    steps.add(new Step.Serve(epoch, Step.Serve.AS_IT_IS));
    if (reconfig != null) {
      steps.addAll(config.onCommitted(reconfig.txn(), reconfig.leader(), List.of()));
    }
    return steps;
  }

  private void log(LoggedTxn txn, List<Step> steps) {
    if (logs) {
      steps.add(new Step.Log(txn));
    }
  }

  private Step apply(LoggedTxn txn) {
    committedLog.add(txn);
    return new Step.Apply(txn);
  }

  private Step acknowledge() {
    return toLeader(new PeerMessage.Ack(Zxid.first(epoch)));
  }

  private List<Step> outOfOrder(long zxid) {
    return leave("zxid out of sequence: the leader's history has a gap before " + Zxid.hex(zxid));
  }

  private List<Step> outOfTurn(PeerMessage message) {
    return leave("unexpected message from the leader: " + message.getClass().getSimpleName());
  }

  private static List<Step> leave(String why) {
    return List.of(new Step.Leave(why));
  }

  static Step toLeader(PeerMessage message) {
    return new Step.Send(List.of(Role.LEADER), message);
  }
}
