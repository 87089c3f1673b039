package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.ZkWriteRequest;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The follower role: logs proposals, acknowledges them once they are fsynced, and applies commits.
 * Owned by the ensemble lane.
 */
public final class ZabFollowerRole implements ZabRole {
  private final QuorumTimeouts timeouts;
  private final LearnerSyncReceiver sync;
  private final LearnerToLeaderLink link;
  private final LearnerReconfigHandler reconfigHandler;
  private final CommittedProposalCache committedLog;

  /** Proposals that are logged or being logged but not yet committed, in zxid order. */
  private final Deque<LoggedTxn> pending = new ArrayDeque<>();

  /**
   * The zxids of the proposals that this follower has not yet acknowledged. A proposal stays here
   * even if it is committed before this follower has fsynced it. An Apache ZooKeeper leader still
   * expects the ACK, and drops the follower if the ACK does not arrive within {@code syncLimit}.
   */
  private final Deque<Long> unacknowledged = new ArrayDeque<>();

  private @Nullable ObserverMaster observerMaster;
  private long lastZxid;

  /**
   * Creates the follower role.
   *
   * @param sync receives the leader's history; it must not have been started yet
   * @param sessionSource supplies the local sessions to report in ping responses
   * @param nowMs the monotonic clock
   */
  public ZabFollowerRole(
      LearnerSyncReceiver sync,
      QuorumTimeouts timeouts,
      TouchedSessions sessionSource,
      long nowMs) {
    this.sync = sync;
    this.reconfigHandler = sync.reconfigHandler();
    this.link = new LearnerToLeaderLink(timeouts, () -> touchedSessions(sessionSource), nowMs);
    this.timeouts = timeouts;
    this.committedLog = sync.committedLog();
  }

  /** Makes this follower accept observers on behalf of its leader. */
  public void enableObserverMaster(ZnodeTree tree) {
    observerMaster = new ObserverMaster(timeouts, reconfigHandler::configText, tree, committedLog);
  }

  /** Returns the connected observers, or null if this follower is not an observer master. */
  @Override
  public @Nullable ConnectedLearnerRegistry learners() {
    return observerMaster == null ? null : observerMaster.observers();
  }

  private Map<Long, Integer> touchedSessions(TouchedSessions sessionSource) {
    Map<Long, Integer> localSessions = sessionSource.takeTouchedSessions();
    if (observerMaster == null) {
      return localSessions;
    }
    Map<Long, Integer> all = observerMaster.takeTouchedSessions();
    all.putAll(localSessions);
    return all;
  }

  /** Starts discovery once the connection to the leader is open. */
  public List<ZabAction> begin() {
    return sync.begin(/* observer= */ false);
  }

  @Override
  public List<ZabAction> onMessage(
      long connection, ZabMessage message, long nowMs, long wallClockMs) {
    if (connection != LEADER_CONNECTION) {
      return observerMaster == null || !sync.isUpToDate()
          ? List.of(
              new ZabAction.DropLearner(connection, "this follower is not accepting observers"))
          : observerMaster.onMessage(connection, message, sync.epoch(), nowMs);
    }
    link.onHeard(nowMs);
    if (message instanceof ZabMessage.Ping) {
      return link.onMessage(message);
    }
    if (!sync.isUpToDate()) {
      List<ZabAction> actions = sync.onMessage(message);
      if (sync.isUpToDate()) {
        pending.addAll(sync.proposed());
        lastZxid = sync.lastZxid();
        unacknowledged.addAll(sync.loggedAfterNewLeader());
      }
      return actions;
    }
    if (message instanceof ZabMessage.Proposal proposal) {
      return onProposal(proposal.txn());
    } else if (message instanceof ZabMessage.Commit commit) {
      LoggedTxn first = pending.peek();
      List<ZabAction> applied = onCommit(commit.zxid());
      return first == null || first.zxid() != commit.zxid()
          ? applied
          : informObservers(new ZabMessage.Inform(first), applied);
    } else if (message instanceof ZabMessage.CommitAndActivate commit) {
      return onCommitAndActivate(commit);
    }
    List<ZabAction> forwarded = new ArrayList<>(1);
    return observerMaster != null && observerMaster.forwardResponse(message, forwarded)
        ? forwarded
        : link.onMessage(message);
  }

  private List<ZabAction> onProposal(LoggedTxn txn) {
    if (txn.zxid() != lastZxid + 1) {
      // a zxid gap means that a proposal was lost (ZOOKEEPER-4925)
      return leave("was proposed after " + Zxid.hex(lastZxid), txn.zxid());
    }
    lastZxid = txn.zxid();
    pending.add(txn);
    unacknowledged.add(txn.zxid());
    if (!LearnerReconfigHandler.isReconfig(txn)) {
      return List.of(new ZabAction.Log(txn));
    }
    List<ZabAction> actions = new ArrayList<>();
    // For a reconfig proposal, persist the new config before logging and acknowledging the
    // proposal.
    reconfigHandler.onProposal(txn, actions);
    actions.add(new ZabAction.Log(txn));
    return actions;
  }

  private List<ZabAction> onCommit(long zxid) {
    LoggedTxn first = pending.poll();
    if (first == null || first.zxid() != zxid) {
      return leave(
          "was committed before " + (first == null ? "it was proposed" : Zxid.hex(first.zxid())),
          zxid);
    }
    committedLog.add(first);
    return List.of(new ZabAction.Apply(first));
  }

  private List<ZabAction> onCommitAndActivate(ZabMessage.CommitAndActivate commit) {
    LoggedTxn txn = pending.peek();
    List<ZabAction> applied = onCommit(commit.zxid());
    return txn != null && txn.zxid() == commit.zxid()
        ? informObservers(
            new ZabMessage.InformAndActivate(txn, commit.leader()),
            reconfigHandler.onCommitted(txn, commit.leader(), applied))
        : applied;
  }

  private List<ZabAction> informObservers(ZabMessage committed, List<ZabAction> applied) {
    if (observerMaster == null) {
      return applied;
    }
    List<ZabAction> actions = new ArrayList<>();
    observerMaster.onCommitted(committed, actions);
    // Send the commit to the observers before applying it, because applying a reconfig may switch
    // this server to another leader.
    actions.addAll(applied);
    return actions;
  }

  private static List<ZabAction> leave(String reason, long zxid) {
    return List.of(
        new ZabAction.LeaveRole(
            "zxid out of sequence: transaction " + Zxid.hex(zxid) + " " + reason));
  }

  /** Sends one ACK per proposal, even if a single fsync covered many. */
  @Override
  public List<ZabAction> onFsynced(long zxid) {
    List<ZabAction> actions = new ArrayList<>();
    while (!unacknowledged.isEmpty() && unacknowledged.element() <= zxid) {
      actions.add(LearnerSyncReceiver.toLeader(new ZabMessage.Ack(unacknowledged.remove())));
    }
    return actions;
  }

  @Override
  public List<ZabAction> onRequest(ZkWriteRequest request, long wallClockMs) {
    return LearnerToLeaderLink.request(request);
  }

  @Override
  public List<ZabAction> onSync(long sessionId, int cxid) {
    if (observerMaster != null) {
      observerMaster.onLocalSync();
    }
    return LearnerToLeaderLink.sync(sessionId, cxid);
  }

  @Override
  public List<ZabAction> onRevalidate(long sessionId, int timeoutMs) {
    if (observerMaster != null) {
      observerMaster.onLocalRevalidate();
    }
    return LearnerToLeaderLink.revalidate(sessionId, timeoutMs);
  }

  @Override
  public List<ZabAction> onLogSearched(long connection, boolean found) {
    return observerMaster == null
        ? List.of()
        : observerMaster.onLogSearched(connection, found, sync.epoch());
  }

  @Override
  public void onTransferProgress(long connection, long nowMs) {
    if (connection == LEADER_CONNECTION) {
      link.onHeard(nowMs);
    } else if (observerMaster != null) {
      observerMaster.onTransferProgress(connection, nowMs);
    }
  }

  @Override
  public List<ZabAction> onClosed(long connection) {
    if (connection != LEADER_CONNECTION) {
      if (observerMaster != null) {
        observerMaster.onClosed(connection);
      }
      return List.of();
    }
    return List.of(new ZabAction.LeaveRole("lost the connection to the leader"));
  }

  @Override
  public List<ZabAction> onTick(long nowMs) {
    List<ZabAction> actions = new ArrayList<>(link.onTick(sync.isSynced(), nowMs));
    if (observerMaster != null) {
      observerMaster.onTick(lastZxid, nowMs, actions);
    }
    return actions;
  }

  /**
   * Applies the proposals that are logged but have no COMMIT yet, when this server stops being a
   * follower. The leader may already have committed them.
   */
  @Override
  public List<ZabAction> onRoleEnded() {
    List<ZabAction> actions = new ArrayList<>(pending.size());
    for (LoggedTxn txn : pending) {
      committedLog.add(txn);
      actions.add(new ZabAction.Apply(txn));
    }
    pending.clear();
    return actions;
  }

  @Override
  public int outstanding() {
    return pending.size();
  }

  @Override
  public ZabPhase phase() {
    return sync.phase();
  }

  @Override
  public String mode() {
    return "follower";
  }
}
