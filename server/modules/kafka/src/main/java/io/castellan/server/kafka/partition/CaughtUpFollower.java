package io.castellan.server.kafka.partition;

/**
 * A follower that is caught up on a partition, and whose fetches skip that partition until it is
 * woken.
 */
public interface CaughtUpFollower {

  /** Returns the follower's broker id. */
  int brokerId();

  /** Returns the monotonic time of the last fetch in the follower's fetch session. */
  long lastFetchMs();

  /**
   * Notifies a waiting follower fetch that the partition has changed. Runs on the partition's lane.
   * After a call with {@code hasRecords} true, there are no further calls.
   *
   * @param hasRecords true if there may be new records or an error, in which case the delayed fetch
   *     must complete; false if only the high watermark or log start offset moved
   */
  void wake(boolean hasRecords);
}
