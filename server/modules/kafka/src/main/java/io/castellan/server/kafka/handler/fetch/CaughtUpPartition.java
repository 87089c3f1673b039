package io.castellan.server.kafka.handler.fetch;

import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.partition.DelayedFetchTrigger;
import io.castellan.server.kafka.partition.PartitionHandle;

/**
 * A partition that a client fetches at the high watermark. For a follower, that is also the log end
 * offset.
 *
 * @param watch finds out when new records arrive
 */
record CaughtUpPartition(
    FetchRequestPartition target,
    PartitionHandle partition,
    int leaderEpoch,
    LogView view,
    DelayedFetchTrigger.Watch watch) {

  /** Returns whether the client already knows the current high watermark and log start offset. */
  boolean isUpToDate() {
    return target.hasSentOffsets(view.highWatermark(), view.logStartOffset());
  }
}
