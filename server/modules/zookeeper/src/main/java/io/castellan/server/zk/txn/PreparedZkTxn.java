package io.castellan.server.zk.txn;

import io.castellan.server.zk.tree.DataTreeEditor;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.txn.LoggedTxn;

/**
 * A transaction that has been prepared but not yet committed.
 *
 * @param txn the transaction as it is logged and proposed
 * @param result the resulting tree and changes, assuming that all earlier transactions commit
 */
public record PreparedZkTxn(LoggedTxn txn, DataTreeEditor.EditResult result) {
  /**
   * Computes how a transaction that another server prepared would change this server's data tree.
   */
  public static PreparedZkTxn of(LoggedTxn txn, ZnodeTree tree) {
    return new PreparedZkTxn(txn, tree.computeResult(txn));
  }

  public long zxid() {
    return txn.zxid();
  }

  /** Returns the single znode change that a write made. The write must not be a multi. */
  public ZnodeChange singleChange() {
    return result.changes().get(0);
  }
}
