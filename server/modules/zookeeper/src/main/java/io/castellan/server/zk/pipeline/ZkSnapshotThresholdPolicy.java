package io.castellan.server.zk.pipeline;

import java.util.function.LongUnaryOperator;

/**
 * Decides when the transaction log has grown enough for a snapshot. The count and size thresholds
 * are chosen at random between half the limit and the limit, so that the servers of an ensemble do
 * not all snapshot at once. Owned by the txnlog lane.
 */
public final class ZkSnapshotThresholdPolicy {
  private final long snapCount;
  private final long snapSizeLimitBytes;
  private final LongUnaryOperator random;
  private long countLimit;
  private long bytesLimit;
  private long count;
  private long bytes;

  /**
   * Creates the policy that decides when to take a snapshot.
   *
   * @param snapCount the maximum number of transactions between snapshots
   * @param snapSizeLimitBytes the maximum log bytes between snapshots; 0 or less for no limit
   * @param random returns a number from 0 up to, but excluding, its argument
   */
  public ZkSnapshotThresholdPolicy(
      long snapCount, long snapSizeLimitBytes, LongUnaryOperator random) {
    this.snapCount = snapCount;
    this.snapSizeLimitBytes = snapSizeLimitBytes;
    this.random = random;
    resetThresholds();
  }

  /**
   * Counts an appended transaction.
   *
   * @return whether a snapshot is now due
   */
  public boolean onAppend(int appendedBytes) {
    count++;
    bytes += appendedBytes;
    if (count > countLimit || bytes > bytesLimit) {
      resetThresholds();
      return true;
    }
    return false;
  }

  private void resetThresholds() {
    count = 0;
    bytes = 0;
    countLimit = randomThreshold(snapCount);
    bytesLimit = snapSizeLimitBytes <= 0 ? Long.MAX_VALUE : randomThreshold(snapSizeLimitBytes);
  }

  private long randomThreshold(long limit) {
    long half = limit / 2;
    return half + (half == 0 ? 0 : random.applyAsLong(half));
  }
}
