package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.OutstandingZnodeChanges;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkSessionValidator;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.txn.ZkWriteRequest;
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
final class ZabBroadcastPhase {
  private final ZnodeTree tree;
  private final CommittedProposalCache committedLog;
  private final LeaderSessionTracker sessions;
  private final ZkSessionOwnerTracker owners;
  private final ZkTxnPreparer preparer;
  private final LeaderReconfigHandler reconfigHandler;
  private final OutstandingProposals proposals = new OutstandingProposals();
  private final ConnectedLearnerRegistry learners;

  /**
   * The connections that are waiting for a sync response, keyed by the zxid that must be committed
   * before the response is sent.
   */
  private final Map<Long, List<Long>> syncsByZxid = new HashMap<>();

  private OutstandingZnodeChanges pendingChanges;
  private long lastZxid;

  /**
   * Creates the broadcast state for a new leader.
   *
   * @param tree the data tree, with the leader's whole history applied
   */
  ZabBroadcastPhase(
      ZnodeTree tree,
      CommittedProposalCache committedLog,
      LeaderSessionTracker sessions,
      Function<ZkSessionValidator, ZkTxnPreparer> preparerFactory,
      LeaderReconfigHandler reconfigHandler,
      ConnectedLearnerRegistry learners) {
    this.tree = tree;
    this.committedLog = committedLog;
    this.sessions = sessions;
    this.owners = new ZkSessionOwnerTracker(sessions);
    this.preparer = preparerFactory.apply(owners);
    preparer.setReconfigValidator(reconfigHandler);
    this.reconfigHandler = reconfigHandler;
    this.learners = learners;
    this.pendingChanges = new OutstandingZnodeChanges(tree);
    this.lastZxid = tree.lastZxid();
  }

  /**
   * Starts the broadcast phase and publishes the active config in the tree. The whole history must
   * already be applied to the tree.
   */
  void begin(long firstZxid) {
    reconfigHandler.publishConfig(tree);
    pendingChanges = new OutstandingZnodeChanges(tree);
    lastZxid = firstZxid;
  }

  /**
   * Resets the leader's record of uncommitted znode changes after the data tree was replaced. No
   * proposal may be outstanding.
   */
  void onTreeReplaced() {
    pendingChanges = new OutstandingZnodeChanges(tree);
  }

  /** Discards the ACKs of a learner that has disconnected. */
  void onLearnerRemoved(long serverId) {
    proposals.clearAcks(serverId);
  }

  /** Returns the proposals that are not yet committed. */
  OutstandingProposals proposals() {
    return proposals;
  }

  /** Returns the last proposed zxid. */
  long lastZxid() {
    return lastZxid;
  }

  /**
   * Turns a client's write into a transaction and proposes it.
   *
   * @param connection the learner that forwarded the request, or {@link
   *     ZkSessionOwnerTracker#LOCAL}
   */
  void plan(
      long connection,
      ZkWriteRequest request,
      long wallClockMs,
      long nowMs,
      List<ZabAction> actions) {
    if (Zxid.counter(lastZxid) == Zxid.MAX_COUNTER) {
      actions.add(new ZabAction.LeaveRole("the zxid counter is exhausted, forcing a new epoch"));
      return;
    }
    if (request.op() == OpCode.CREATE_SESSION) {
      owners.setOwner(request.sessionId(), connection);
    }
    owners.setRequestConnection(connection);
    PreparedZkTxn txn = preparer.prepare(request, pendingChanges, ++lastZxid, wallClockMs);
    if (request.op() == OpCode.CLOSE_SESSION) {
      sessions.setClosing(request.sessionId());
    }
    reconfigHandler.onPlanned(txn.txn(), actions);
    proposals.add(txn, reconfigHandler.quorumVerifier(), nowMs);
    actions.add(new ZabAction.LogPlanned(txn));
    if (!learners.followers().isEmpty()) {
      actions.add(new ZabAction.Send(learners.followers(), new ZabMessage.Proposal(txn.txn())));
    }
  }

  /** Handles a voter's ACK of all proposals up to {@code zxid}. */
  void onAck(long serverId, long zxid, long nowMs, List<ZabAction> actions) {
    if (reconfigHandler.hasResigned()) {
      // A reconfig has designated a new leader, so ignore the ACK. The new leader commits the
      // remaining proposals.
      return;
    }
    List<PreparedZkTxn> committed = proposals.onAck(serverId, zxid);
    while (!committed.isEmpty()) {
      commit(committed, nowMs, actions);
      PreparedZkTxn last = committed.get(committed.size() - 1);
      committed =
          LearnerReconfigHandler.isReconfig(last.txn()) && !reconfigHandler.hasResigned()
              // a quorum of the new config may already have acknowledged proposals that follow the
              // reconfig
              ? proposals.takeCommitted()
              : List.of();
    }
  }

  private void commit(List<PreparedZkTxn> committed, long nowMs, List<ZabAction> actions) {
    List<PreparedZkTxn> applied = new ArrayList<>(committed.size());
    for (PreparedZkTxn txn : committed) {
      if (LearnerReconfigHandler.isReconfig(txn.txn()) && !applied.isEmpty()) {
        // Apply the commits that precede a reconfig first, without waiting for the new config to be
        // written to disk. Followers receive these commits now, and their clients may send requests
        // that depend on them.
        actions.add(new ZabAction.Commit(applied));
        applied = new ArrayList<>();
      }
      applied.add(txn);
      sendCommit(txn, nowMs, actions);
      List<Long> waiting = syncsByZxid.remove(txn.zxid());
      if (waiting != null) {
        // Apply the transactions committed so far before completing the sync requests that waited
        // for them, so that a client's responses stay in request order.
        actions.add(new ZabAction.Commit(applied));
        applied = new ArrayList<>();
        waiting.forEach(connection -> completeSync(connection, actions));
      }
    }
    if (!applied.isEmpty()) {
      actions.add(new ZabAction.Commit(applied));
    }
  }

  private void sendCommit(PreparedZkTxn txn, long nowMs, List<ZabAction> actions) {
    pendingChanges.onCommitted(txn);
    committedLog.add(txn.txn());
    if (txn.txn().txn() instanceof CloseSessionTxn) {
      owners.remove(txn.txn().header().sessionId());
    }
    if (LearnerReconfigHandler.isReconfig(txn.txn())) {
      reconfigHandler.onCommitted(txn.txn(), proposals, nowMs, actions);
      return;
    }
    if (!learners.followers().isEmpty()) {
      actions.add(new ZabAction.Send(learners.followers(), new ZabMessage.Commit(txn.zxid())));
    }
    if (!learners.observers().isEmpty()) {
      actions.add(new ZabAction.Send(learners.observers(), new ZabMessage.Inform(txn.txn())));
    }
  }

  /**
   * Handles a client's sync request, which completes once all outstanding proposals are committed.
   */
  void sync(long connection, List<ZabAction> actions) {
    if (proposals.count() == 0) {
      completeSync(connection, actions);
    } else {
      syncsByZxid.computeIfAbsent(lastZxid, zxid -> new ArrayList<>()).add(connection);
    }
  }

  int pendingSyncs() {
    int count = 0;
    for (List<Long> waiting : syncsByZxid.values()) {
      count += waiting.size();
    }
    return count;
  }

  private void completeSync(long connection, List<ZabAction> actions) {
    if (connection == ZkSessionOwnerTracker.LOCAL) {
      actions.add(new ZabAction.SyncDone());
    } else if (learners.find(connection) != null) {
      actions.add(new ZabAction.Send(List.of(connection), new ZabMessage.SyncResponse()));
    }
  }

  /**
   * Revalidates the session of a reconnecting client and records its new owner.
   *
   * @return whether the session is alive
   */
  boolean revalidate(long connection, long sessionId, int timeoutMs) {
    boolean alive = sessions.touch(sessionId, timeoutMs);
    if (alive) {
      owners.setOwner(sessionId, connection);
    }
    return alive;
  }

  /**
   * Applies the proposals that are logged but not committed, as every server does before an
   * election (Zab 1.0, phase 0).
   */
  List<ZabAction> end() {
    List<PreparedZkTxn> uncommitted = proposals.drain();
    uncommitted.forEach(txn -> committedLog.add(txn.txn()));
    return uncommitted.isEmpty() ? List.of() : List.of(new ZabAction.Commit(uncommitted));
  }
}
