package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.zab.ZabAction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Executes the Zab actions that occur only in quorum mode, not on a standalone server. */
public interface QuorumActionExecutor {
  /**
   * Starts executing an action requested by the Zab state machine. Called on the ensemble lane.
   *
   * @param next to be run on the ensemble lane if the action completes after this call returns
   * @return whether the action has already completed
   */
  boolean begin(ZabAction action, Runnable next);

  /**
   * Reports that the tree's digest differs from the leader's. Called on the ensemble lane.
   *
   * @param zxid the transaction that was just applied
   * @param before the tree to which it was applied
   */
  void onDigestMismatch(long zxid, ImmutableDataTree before);

  /**
   * Sends the buffered Zab messages to the other servers. Called on the ensemble lane.
   *
   * @param all whether to also send the proposals that the leader is delaying to form a larger
   *     batch; see {@link ZkWritePipeline#isHeldForBatching}
   */
  void flush(boolean all);

  /** Runs a task on an event loop after a delay. The task must not block. */
  void schedule(long nanos, Runnable task);

  /** Restores a snapshot on the whole ensemble. The callback receives null, or why that failed. */
  void restore(ZkSnapshotContents snapshot, Consumer<@Nullable String> onDone);
}
