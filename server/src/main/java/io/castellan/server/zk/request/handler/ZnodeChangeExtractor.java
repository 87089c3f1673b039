package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PreparedZkTxn;

/** Helpers for write handlers. */
final class ZnodeChangeExtractor {
  private ZnodeChangeExtractor() {}

  /** Returns the single znode change that a write made. The write must not be a multi. */
  static ZnodeChange singleChange(PreparedZkTxn prepared) {
    return prepared.result().changes().get(0);
  }
}
