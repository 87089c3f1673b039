package io.castellan.server.kafka.raft;

import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftBatch;
import java.util.Iterator;

/** Receives a snapshot, if there is one, and then the batches after it in order. */
public interface RaftReader {
  /**
   * Replaces all state with a snapshot. The next batch starts at its end offset.
   *
   * @param values the record values, read from the file as they are asked for; valid only during
   *     the call
   */
  void onSnapshot(OffsetAndEpoch end, Iterator<byte[]> values);

  /** Applies a batch. A control batch has no values, and only advances the offset. */
  void onCommit(RaftBatch batch);
}
