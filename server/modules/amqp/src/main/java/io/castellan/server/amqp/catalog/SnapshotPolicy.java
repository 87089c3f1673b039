package io.castellan.server.amqp.catalog;

import java.util.function.LongSupplier;

/**
 * When the definitions get a snapshot, and in what steps.
 *
 * @param slackBytes the history that is too small to be worth one, and the most that stays unlogged
 * @param batchBytes how much is appended at a time
 */
public record SnapshotPolicy(int slackBytes, int batchBytes, LongSupplier diskFree) {
  /** On disk, each record carries two copies of itself. */
  private static final int DISK_FACTOR = 3;

  public SnapshotPolicy(LongSupplier diskFree) {
    this(1 << 20, 128 << 10, diskFree);
  }

  boolean isDue(LiveRecords live) {
    // Invariant: a snapshot copies less than it frees, so a change has a constant amortized cost.
    boolean worthwhile = live.logBytes() > 2 * live.bytes() + slackBytes;
    // One that filled the disk would block the deletions that free it.
    return (worthwhile || live.isSnapshotRequested())
        && diskFree.getAsLong() > 2 * DISK_FACTOR * live.bytes();
  }
}
