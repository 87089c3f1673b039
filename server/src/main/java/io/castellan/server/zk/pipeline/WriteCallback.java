package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.txn.PlannedTxn;

/** Receives the outcome of a write. */
@FunctionalInterface
public interface WriteCallback {
  /** A callback that ignores the outcome. */
  WriteCallback NO_OP = planned -> {};

  /**
   * Called on the ensemble lane when the write has been applied, possibly as an error transaction.
   */
  void onApplied(PlannedTxn planned);

  /** Called on the ensemble lane when the outcome is unknown because the leader was lost. */
  default void onLost() {}
}
