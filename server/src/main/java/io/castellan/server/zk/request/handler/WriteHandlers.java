package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PlannedTxn;

/** Helpers for write handlers. */
final class WriteHandlers {
  private WriteHandlers() {}

  /** Returns the only change made by a write that is not a multi. */
  static ZnodeChange singleChange(PlannedTxn planned) {
    return planned.result().changes().get(0);
  }
}
