package io.castellan.server.zk.ensemble;

import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.PendingChanges;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.SessionCheck;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.server.zk.txn.WriteRequest;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Zab's broadcast phase on an established leader: turns writes into transactions in arrival order,
 * proposes them, and commits those that a quorum has fsynced. Owned by the ensemble lane.
 */
final class Broadcast {
  private final ZnodeTree tree;
  private final CommittedLog committedLog;
  private final LiveSessions sessions;
  private final SessionOwners owners;
  private final TxnPlanner planner;
  private final LeaderRoster roster;
  private final Proposals proposals;
  private final LearnerTable learners;

  /** Connections with a pending sync request, keyed by the zxid whose commit completes it. */
  private final Map<Long, List<Long>> syncsBehind = new HashMap<>();

  private PendingChanges pending;
  private long lastZxid;

  /**
   * Creates the broadcast state for a new leader.
   *
   * @param lastZxid the last zxid of the leader's initial history
   */
  Broadcast(
      ZnodeTree tree,
      CommittedLog committedLog,
      LiveSessions sessions,
      Function<SessionCheck, TxnPlanner> planners,
      LeaderRoster roster,
      Proposals proposals,
      LearnerTable learners,
      long lastZxid) {
    this.tree = tree;
    this.committedLog = committedLog;
    this.sessions = sessions;
    this.owners = new SessionOwners(sessions);
    this.planner = planners.apply(owners);
    planner.reconfigureBy(roster);
    this.roster = roster;
    this.proposals = proposals;
    this.learners = learners;
    this.pending = new PendingChanges(tree);
    this.lastZxid = lastZxid;
  }

  /** Starts the broadcast phase. The whole history must already be applied to the tree. */
  void begin(long firstZxid) {
    pending = new PendingChanges(tree);
    lastZxid = firstZxid;
  }

  /** Resets the pending changes after the tree was replaced. No proposal may be outstanding. */
  void onTreeReplaced() {
    pending = new PendingChanges(tree);
  }

  /** Returns the last proposed zxid. */
  long lastZxid() {
    return lastZxid;
  }

  /**
   * Turns a client's write into a transaction and proposes it.
   *
   * @param connection the learner that forwarded the request, or {@link SessionOwners#LOCAL}
   */
  void plan(long connection, WriteRequest request, long wallClockMs, long nowMs, List<Step> steps) {
    if (Zxid.counter(lastZxid) == Zxid.MAX_COUNTER) {
      steps.add(new Step.Leave("the zxid counter is exhausted, forcing a new epoch"));
      return;
    }
    if (request.op() == OpCode.CREATE_SESSION) {
      owners.set(request.sessionId(), connection);
    }
    owners.asking(connection);
    PlannedTxn txn = planner.plan(request, pending, ++lastZxid, wallClockMs);
    if (request.op() == OpCode.CLOSE_SESSION) {
      sessions.setClosing(request.sessionId());
    }
    roster.onPlanned(txn.txn(), steps);
    proposals.add(txn, roster.electorate(), nowMs);
    steps.add(new Step.LogPlanned(txn));
    if (!learners.followers().isEmpty()) {
      steps.add(new Step.Send(learners.followers(), new PeerMessage.Proposal(txn.txn())));
    }
  }

  /** Handles a voter's ACK of all proposals up to {@code zxid}. */
  void onAck(long serverId, long zxid, long nowMs, List<Step> steps) {
    if (roster.hasResigned()) {
      return; // the next leader commits the remaining proposals
    }
    List<PlannedTxn> committed = proposals.onAck(serverId, zxid);
    while (!committed.isEmpty()) {
      commit(committed, nowMs, steps);
      PlannedTxn last = committed.get(committed.size() - 1);
      committed =
          LearnerRoster.isReconfig(last.txn()) && !roster.hasResigned()
              // the new quorum may already have acknowledged more
              ? proposals.takeCommitted()
              : List.of();
    }
  }

  private void commit(List<PlannedTxn> committed, long nowMs, List<Step> steps) {
    List<PlannedTxn> applied = new ArrayList<>(committed.size());
    for (PlannedTxn txn : committed) {
      if (LearnerRoster.isReconfig(txn.txn()) && !applied.isEmpty()) {
        // Followers receive these commits now and their clients proceed, so the leader must apply
        // them without waiting for the new config to be written.
        steps.add(new Step.Commit(applied));
        applied = new ArrayList<>();
      }
      applied.add(txn);
      tellCommitted(txn, nowMs, steps);
      List<Long> waiting = syncsBehind.remove(txn.zxid());
      if (waiting != null) {
        // A local client's sync lies between two writes, and its responses must stay in order.
        steps.add(new Step.Commit(applied));
        applied = new ArrayList<>();
        waiting.forEach(connection -> tellSynced(connection, steps));
      }
    }
    if (!applied.isEmpty()) {
      steps.add(new Step.Commit(applied));
    }
  }

  private void tellCommitted(PlannedTxn txn, long nowMs, List<Step> steps) {
    pending.onCommitted(txn);
    committedLog.add(txn.txn());
    if (txn.txn().txn() instanceof CloseSessionTxn) {
      owners.remove(txn.txn().header().sessionId());
    }
    if (LearnerRoster.isReconfig(txn.txn())) {
      roster.onCommitted(txn.txn(), proposals, nowMs, steps);
      return;
    }
    if (!learners.followers().isEmpty()) {
      steps.add(new Step.Send(learners.followers(), new PeerMessage.Commit(txn.zxid())));
    }
    if (!learners.observers().isEmpty()) {
      steps.add(new Step.Send(learners.observers(), new PeerMessage.Inform(txn.txn())));
    }
  }

  /**
   * Handles a client's sync request, which completes once all outstanding proposals are committed.
   */
  void sync(long connection, List<Step> steps) {
    if (proposals.count() == 0) {
      tellSynced(connection, steps);
    } else {
      syncsBehind.computeIfAbsent(lastZxid, zxid -> new ArrayList<>()).add(connection);
    }
  }

  int pendingSyncs() {
    int count = 0;
    for (List<Long> waiting : syncsBehind.values()) {
      count += waiting.size();
    }
    return count;
  }

  private void tellSynced(long connection, List<Step> steps) {
    if (connection == SessionOwners.LOCAL) {
      steps.add(new Step.SyncDone());
    } else if (learners.find(connection) != null) {
      steps.add(new Step.Send(List.of(connection), new PeerMessage.Synced()));
    }
  }

  /**
   * Revalidates the session of a reconnecting client and records its new owner.
   *
   * @return whether the session is alive
   */
  boolean resume(long connection, long sessionId, int timeoutMs) {
    boolean alive = sessions.touch(sessionId, timeoutMs);
    if (alive) {
      owners.set(sessionId, connection);
    }
    return alive;
  }

  /**
   * Applies the proposals that are logged but not committed, as every server does before an
   * election (Zab 1.0, phase 0).
   */
  List<Step> end() {
    List<PlannedTxn> left = proposals.drain();
    left.forEach(txn -> committedLog.add(txn.txn()));
    return left.isEmpty() ? List.of() : List.of(new Step.Commit(left));
  }
}
