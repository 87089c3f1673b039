package io.castellan.server.zk.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooFlush;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class TxnLogFsyncDelayPolicyTest {
  private static final long FSYNC_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  // Start near Long.MAX_VALUE to check that an overflow of the monotonic clock is handled.
  private long nowNanos = Long.MAX_VALUE - 1_000_000;

  @Test
  void fsyncIsNeverDelayedForSingleSynchronousClient() {
    TxnLogFsyncDelayPolicy groupCommitPolicy = new TxnLogFsyncDelayPolicy(ZooFlush.STOCK);
    for (int i = 0; i < 1000; i++) {
      assertEquals(0, groupCommitPolicy.waitNanos(1, nowNanos));
      groupCommitPolicy.onAppended();
      fsync(groupCommitPolicy, FSYNC_NANOS, 0);
    }
  }

  @Test
  void batchesConcurrentWritesForThreeTimesTheFsyncLatency() {
    TxnLogFsyncDelayPolicy groupCommitPolicy = new TxnLogFsyncDelayPolicy(ZooFlush.STOCK);
    simulateConcurrentWrites(groupCommitPolicy, FSYNC_NANOS);
    long waitNanos = groupCommitPolicy.waitNanos(2, nowNanos);
    assertTrue(Math.abs(waitNanos - 3 * FSYNC_NANOS) < FSYNC_NANOS / 10, "" + waitNanos);
    assertEquals(waitNanos - 100_000, groupCommitPolicy.waitNanos(2, nowNanos + 100_000));
    assertTrue(groupCommitPolicy.waitNanos(2, nowNanos + 3 * FSYNC_NANOS) <= 0);
    assertEquals(0, groupCommitPolicy.waitNanos(TxnLogFsyncDelayPolicy.FULL_BATCH, nowNanos));
  }

  @Test
  void capsDelayOnSlowDisk() {
    TxnLogFsyncDelayPolicy groupCommitPolicy = new TxnLogFsyncDelayPolicy(ZooFlush.STOCK);
    simulateConcurrentWrites(groupCommitPolicy, 100 * FSYNC_NANOS);
    assertEquals(TxnLogFsyncDelayPolicy.MAX_DELAY_NANOS, groupCommitPolicy.waitNanos(2, nowNanos));
  }

  @Test
  void stopsDelayingFsyncsSoonAfterConcurrentWritesStop() {
    TxnLogFsyncDelayPolicy groupCommitPolicy = new TxnLogFsyncDelayPolicy(ZooFlush.STOCK);
    simulateConcurrentWrites(groupCommitPolicy, FSYNC_NANOS);
    int waited = 0;
    while (groupCommitPolicy.waitNanos(1, nowNanos) > 0) {
      groupCommitPolicy.onAppended();
      fsync(groupCommitPolicy, FSYNC_NANOS, 0);
      waited++;
    }
    assertTrue(waited < 50, "" + waited);
  }

  /**
   * With flushDelay=12 and maxBatchSize=100, fsyncs must be delayed the same way as in Apache
   * ZooKeeper.
   */
  @Test
  void honorsConfiguredFlushDelayAndMaxBatchSize() {
    TxnLogFsyncDelayPolicy groupCommitPolicy = new TxnLogFsyncDelayPolicy(new ZooFlush(12, 4, 100));
    groupCommitPolicy.onAppended();
    fsync(groupCommitPolicy, FSYNC_NANOS, 0);
    assertEquals(TimeUnit.MILLISECONDS.toNanos(4), groupCommitPolicy.waitNanos(1, nowNanos));
    long laterNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(11);
    assertEquals(TimeUnit.MILLISECONDS.toNanos(1), groupCommitPolicy.waitNanos(99, laterNanos));
    assertEquals(0, groupCommitPolicy.waitNanos(100, nowNanos));
    assertEquals(0, groupCommitPolicy.waitNanos(1, nowNanos + TimeUnit.MILLISECONDS.toNanos(12)));
    assertFalse(groupCommitPolicy.isFull(99));
    assertTrue(groupCommitPolicy.isFull(100));
  }

  private void simulateConcurrentWrites(TxnLogFsyncDelayPolicy groupCommitPolicy, long tookNanos) {
    for (int i = 0; i < 200; i++) {
      groupCommitPolicy.onAppended();
      fsync(groupCommitPolicy, tookNanos, 1);
    }
  }

  private void fsync(TxnLogFsyncDelayPolicy groupCommitPolicy, long tookNanos, int queued) {
    nowNanos += tookNanos;
    groupCommitPolicy.onFsynced(tookNanos, queued, nowNanos);
  }
}
