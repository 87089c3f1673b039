package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PreparedZkTxn;

/** Helpers for write handlers. */
final class ZkWriteHandlerUtils {
  private ZkWriteHandlerUtils() {}

  /** Returns the only change made by a write that is not a multi. */
  static ZnodeChange singleChange(PreparedZkTxn prepared) {
    return prepared.result().changes().get(0);
  }
}
