package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.server.zk.txn.OutstandingZnodeChanges;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.server.zk.txn.ZkTxnPreparer;
import io.castellan.server.zk.txn.ZkWriteRequest;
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
public final class ZkStandaloneRole implements ZabRole {
  private final ZkTxnPreparer preparer;
  private final ZnodeTree tree;
  private final LeaderSessionTracker sessions;
  private OutstandingZnodeChanges pendingChanges;
  private final Deque<PreparedZkTxn> proposals = new ArrayDeque<>();
  private long lastZxid;

  /**
   * Creates the state machine of a standalone ZooKeeper server.
   *
   * @param tree the recovered data tree, with the whole transaction log applied
   */
  public ZkStandaloneRole(ZkTxnPreparer preparer, ZnodeTree tree, LeaderSessionTracker sessions) {
    this.preparer = preparer;
    this.tree = tree;
    this.sessions = sessions;
    this.pendingChanges = new OutstandingZnodeChanges(tree);
    this.lastZxid = tree.lastZxid();
  }

  @Override
  public List<ZabAction> onRequest(ZkWriteRequest request, long wallClockMs) {
    PreparedZkTxn proposal = preparer.prepare(request, pendingChanges, ++lastZxid, wallClockMs);
    proposals.add(proposal);
    return List.of(new ZabAction.LogPlanned(proposal));
  }

  /**
   * Completes a client's sync request at once, because a standalone server has always applied
   * everything that is committed.
   */
  @Override
  public List<ZabAction> onSync(long sessionId, int cxid) {
    return List.of(new ZabAction.SyncDone());
  }

  @Override
  public List<ZabAction> onRevalidate(long sessionId, int timeoutMs) {
    return List.of(
        new ZabAction.SessionRevalidated(sessionId, sessions.touch(sessionId, timeoutMs)));
  }

  @Override
  public List<ZabAction> onFsynced(long zxid) {
    List<PreparedZkTxn> committed = new ArrayList<>();
    while (!proposals.isEmpty() && proposals.element().zxid() <= zxid) {
      PreparedZkTxn next = proposals.remove();
      pendingChanges.onCommitted(next);
      committed.add(next);
    }
    return List.of(new ZabAction.Commit(committed));
  }

  @Override
  public void onTreeReplaced() {
    pendingChanges = new OutstandingZnodeChanges(tree);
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
