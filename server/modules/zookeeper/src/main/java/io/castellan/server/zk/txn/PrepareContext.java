package io.castellan.server.zk.txn;

import io.castellan.server.zk.tree.DataTreeEditor;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.List;

/**
 * The state of one request while its transaction is being prepared.
 *
 * @param editor edits a data tree that includes all uncommitted changes, and also the earlier
 *     operations of the same multi
 * @param timeMs the wall-clock time of the transaction
 */
record PrepareContext(
    ZkWriteRequest request,
    OutstandingZnodeChanges pending,
    DataTreeEditor editor,
    long zxid,
    long timeMs) {
  TxnHeader header(OpCode type) {
    return new TxnHeader(request.sessionId(), request.cxid(), zxid, timeMs, type.code());
  }

  ImmutableDataTree image() {
    return editor.image();
  }

  List<Id> identities() {
    return request.identities();
  }
}
