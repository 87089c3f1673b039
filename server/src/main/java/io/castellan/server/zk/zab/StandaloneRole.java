package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.OutstandingChanges;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.server.zk.txn.TxnPlanner;
import io.castellan.server.zk.txn.WriteRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The role of a standalone server, which commits a transaction once its own log is fsynced. Owned
 * by the ensemble lane.
 *
 * <p>As in Apache ZooKeeper, zxids continue from the last logged zxid, whatever its epoch.
 */
public final class StandaloneRole implements ZabRole {
  private final TxnPlanner planner;
  private final ZnodeTree tree;
  private final LeaderSessionTracker sessions;
  private OutstandingChanges pending;
  private final Deque<PlannedTxn> proposals = new ArrayDeque<>();
  private long lastZxid;

  /**
   * Creates the role.
   *
   * @param tree the recovered tree, with the whole transaction log applied
   */
  public StandaloneRole(TxnPlanner planner, ZnodeTree tree, LeaderSessionTracker sessions) {
    this.planner = planner;
    this.tree = tree;
    this.sessions = sessions;
    this.pending = new OutstandingChanges(tree);
    this.lastZxid = tree.lastZxid();
  }

  @Override
  public List<ZabStep> onRequest(WriteRequest request, long wallClockMs) {
    PlannedTxn proposal = planner.plan(request, pending, ++lastZxid, wallClockMs);
    proposals.add(proposal);
    return List.of(new ZabStep.LogPlanned(proposal));
  }

  /**
   * Completes at once, because a standalone server has always applied everything that is committed.
   */
  @Override
  public List<ZabStep> onSync(long sessionId, int cxid) {
    return List.of(new ZabStep.SyncDone());
  }

  @Override
  public List<ZabStep> onRevalidate(long sessionId, int timeoutMs) {
    return List.of(new ZabStep.SessionRevalidated(sessionId, sessions.touch(sessionId, timeoutMs)));
  }

  @Override
  public List<ZabStep> onFsynced(long zxid) {
    List<PlannedTxn> committed = new ArrayList<>();
    while (!proposals.isEmpty() && proposals.element().zxid() <= zxid) {
      PlannedTxn next = proposals.remove();
      pending.onCommitted(next);
      committed.add(next);
    }
    return List.of(new ZabStep.Commit(committed));
  }

  @Override
  public List<ZabStep> onMessage(
      long connection, ZabMessage message, long nowMs, long wallClockMs) {
    return List.of();
  }

  @Override
  public List<ZabStep> onClosed(long connection) {
    return List.of();
  }

  @Override
  public List<ZabStep> onTick(long nowMs) {
    return List.of();
  }

  @Override
  public List<ZabStep> onRoleEnded() {
    return List.of();
  }

  @Override
  public void onTreeReplaced() {
    pending = new OutstandingChanges(tree);
    lastZxid = tree.lastZxid();
  }

  @Override
  public boolean expiresSessions() {
    return true;
  }

  @Override
  public int outstanding() {
    return proposals.size();
  }

  @Override
  public String mode() {
    return "standalone";
  }
}
