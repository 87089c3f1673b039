package io.castellan.server.zk.request;

import io.castellan.server.zk.tree.Change;
import io.castellan.server.zk.txn.PlannedTxn;

/** Helpers for write handlers. */
final class Writes {
  private Writes() {}

  /** Returns the only change made by a write that is not a multi. */
  static Change only(PlannedTxn planned) {
    return planned.done().changes().get(0);
  }
}
