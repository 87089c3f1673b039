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
   * Notifies the follower that the partition has changed. Runs on the partition's lane. It may be
   * called many times with {@code hasRecords} false, but a call with true is the last.
   *
   * @param hasRecords true if there may be records or an error, so that a delayed fetch must
   *     complete; false if only the high watermark or log start offset moved
   */
  void wake(boolean hasRecords);
}
