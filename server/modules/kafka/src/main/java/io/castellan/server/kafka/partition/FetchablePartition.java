package io.castellan.server.kafka.partition;

import io.castellan.server.lane.Lane;

/** The methods of a partition that a delayed fetch uses to wait for new records. */
public interface FetchablePartition {

  /**
   * Returns the lane that owns the partition. It changes when the log moves to another directory.
   */
  Lane lane();

  /**
   * Returns true if short tasks on this partition will not block on disk. The caller may then run
   * them on its own thread instead of handing them to the partition's lane. Thread-safe.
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
   * Registers a delayed fetch, to be woken when the partition has enough new data. Call it on the
   * lane that {@link #lane} returned. If the partition has moved to another lane since then, the
   * fetch is woken immediately.
   *
   * @param watch the fetch's entry for this partition
   */
  void addDelayedFetch(DelayedFetchTrigger fetch, DelayedFetchTrigger.Watch watch);
}
