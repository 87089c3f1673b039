package io.castellan.server.zk.tool;

import io.castellan.server.zk.store.RecoveryVisitor;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnDigest;

/** A visitor that streams over the sessions and nodes of one snapshot without building a tree. */
interface SnapshotZnodeVisitor extends RecoveryVisitor {
  @Override
  default void beginLoad(long zxid) {}

  @Override
  default void loadSession(long sessionId, int timeoutMs) {}

  @Override
  default void loadDigest(long zxid, TxnDigest digest) {}

  @Override
  default void endLoad() {}

  @Override
  default void replay(LoggedTxn txn) {
    throw new IllegalStateException("A snapshot visitor cannot replay transactions");
  }
}
