package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PreparedZkTxn;

/**
 * Extracts the znode change from a prepared transaction, so that a write request's handler can
 * build its response.
 */
final class ZnodeChangeExtractor {
  private ZnodeChangeExtractor() {}

  /** Returns the single znode change that a write made. The write must not be a multi. */
  static ZnodeChange singleChange(PreparedZkTxn prepared) {
    return prepared.result().changes().get(0);
  }
}
