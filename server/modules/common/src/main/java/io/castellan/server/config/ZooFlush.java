package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * The group commit config of the transaction log, which lets several writes share one fsync.
 *
 * @param delayMs the maximum time to delay an fsync, counted from the previous fsync; 0 lets the
 *     server decide
 * @param pollMs how long to wait for another write before fsyncing without further delay
 * @param maxCount the batch size at which the fsync is no longer delayed
 */
public record ZooFlush(long delayMs, long pollMs, int maxCount) {
  /** Apache ZooKeeper's default group commit config. */
  public static final ZooFlush STOCK = new ZooFlush(0, 0, 1000);

  private static final int POLLS_PER_DELAY = 3;

  static ZooFlush of(Settings settings) {
    long delayMs = settings.getLong("zookeeper.flushDelay");
    @Nullable String pollTime = settings.text("zookeeper.maxWriteQueuePollTime");
    int maxCount = settings.getInt("zookeeper.maxBatchSize");
    return new ZooFlush(
        delayMs,
        pollTime == null
            ? delayMs / POLLS_PER_DELAY
            : settings.getLong("zookeeper.maxWriteQueuePollTime"),
        maxCount <= 0 ? Integer.MAX_VALUE : maxCount);
  }
}
