package io.castellan.server.kafka.raft;

import io.castellan.server.kafka.raft.core.LeaderAndEpoch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that the log feeds. It is called on the client's lane, never from inside one of
 * its own calls to the client, and may call the client from any method.
 *
 * <p>It receives every committed batch, including those that it appended itself. It never receives
 * the snapshot at offset 0, which holds what the directory was formatted with.
 */
public interface RaftListener extends RaftReader {
  /**
   * Ends a run of snapshots and batches, so that the state is published once for all of them. A
   * long backlog comes in several runs. A run is empty if only the high watermark is new.
   */
  void onDelivered();

  /**
   * Reports a new epoch or leader. This node is reported as the leader only after every record of
   * earlier epochs has been delivered. When it stops leading, this is called before it gets any
   * batch of another leader: its uncommitted appends may or may not be committed later.
   */
  void onLeaderChange(LeaderAndEpoch leader);

  /**
   * Returns the record values that rebuild the state as of the last delivered batch. They are
   * iterated on another thread.
   *
   * @return null to put the snapshot off until after the next run, as in the middle of a metadata
   *     transaction
   */
  @Nullable Iterable<byte[]> snapshot();

  /**
   * Returns whether nothing is lost with a committed batch that a restored leader lacks. This
   * process has not delivered it. If something is, the client fails and keeps its log.
   */
  default boolean mayDrop(List<byte[]> values) {
    return false;
  }

  /**
   * Reports that the client has stopped for good, because a file or a method of this listener
   * failed, or the quorum belongs to another cluster. The message names the cause.
   */
  void onFailure(RuntimeException cause);
}
