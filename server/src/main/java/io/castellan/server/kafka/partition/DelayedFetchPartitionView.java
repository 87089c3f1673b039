package io.castellan.server.kafka.partition;

import io.castellan.server.lane.Lane;

/** The view of a partition that a delayed fetch needs. */
public interface DelayedFetchPartitionView {

  /** Returns the lane that owns the partition. */
  Lane lane();

  /**
   * Returns true if the partition's short tasks will not block, so that the caller may run them on
   * its own thread instead of the lane's. Thread-safe.
   */
  boolean canRunInline();

  /**
   * Returns a monotonic count of the bytes that have become readable for consumers since the
   * partition was opened. Thread-safe.
   */
  long readableBytes();

  /**
   * Returns the total bytes appended since the partition was opened. Followers can read these bytes
   * without waiting for the high watermark. Thread-safe.
   */
  long appendedBytes();

  /** Returns the last stable offset. Thread-safe. */
  long lastStableOffset();

  /**
   * Registers a delayed fetch. Runs on the partition's lane.
   *
   * @param watch the fetch's entry for this partition
   */
  void addDelayedFetch(DelayedFetchTrigger fetch, DelayedFetchTrigger.Watch watch);
}
