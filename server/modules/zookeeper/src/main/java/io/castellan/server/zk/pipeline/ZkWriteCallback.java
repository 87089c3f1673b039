package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.txn.PreparedZkTxn;

/** A callback that receives the outcome of a ZooKeeper write request. */
@FunctionalInterface
public interface ZkWriteCallback {
  /** A callback that ignores the outcome. */
  ZkWriteCallback NO_OP = planned -> {};

  /**
   * Called on the ensemble lane when the write has been applied, possibly as an error transaction.
   */
  void onApplied(PreparedZkTxn txn);

  /**
   * Called on the ensemble lane when this server has lost its leader and cannot know whether the
   * write was committed.
   */
  default void onLost() {}
}
