package io.castellan.server.kafka.share.partition;

import java.util.List;

/**
 * The state of a share partition as stored by the share coordinator.
 *
 * @param stateEpoch increases when an admin resets the offsets
 * @param startOffset the share-partition start offset; -1 if it has not been chosen yet
 * @param batches the record states from the start offset on
 */
public record PersistedSharePartitionState(
    int stateEpoch, long startOffset, List<SharePartitionStateBatch> batches) {
  /** The start offset of a share partition that has not been consumed yet. */
  public static final long NO_OFFSET = -1;

  /** Returns a copy of this share partition state with a different share-partition start offset. */
  public PersistedSharePartitionState withStartOffset(long offset) {
    return new PersistedSharePartitionState(stateEpoch, offset, batches);
  }
}
