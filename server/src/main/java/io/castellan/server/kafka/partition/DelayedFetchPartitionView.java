package io.castellan.server.kafka.partition;

import io.castellan.server.lane.Lane;

/** The view of a partition that a delayed fetch needs. */
public interface DelayedFetchPartitionView {

  /** Returns the lane that owns the partition. */
  Lane lane();

  /**
   * Returns true if the calling thread may run short tasks of the lane itself, because they will
   * not block. Thread-safe.
   */
  boolean canRunInline();

  /**
   * Returns a monotonic count of the bytes that have become readable for consumers since the
   * partition was opened. Thread-safe.
   */
  long readableBytes();

  /**
   * Returns a monotonic count of the bytes appended since the partition was opened, which followers
   * can read at once. Thread-safe.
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
