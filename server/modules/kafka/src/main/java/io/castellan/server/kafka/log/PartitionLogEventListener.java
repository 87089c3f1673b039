package io.castellan.server.kafka.log;

/**
 * Callbacks from a {@link PartitionLog} to the partition that owns it. Called on the log's lane.
 */
public interface PartitionLogEventListener {
  /**
   * The callbacks for a log that no partition owns, such as a future log. Such a log is never
   * repaired.
   */
  PartitionLogEventListener NONE =
      new PartitionLogEventListener() {
        @Override
        public RateLimitedPartitionLogger logger() {
          return new RateLimitedPartitionLogger(Runnable::run);
        }

        @Override
        public boolean allowsRepair() {
          return false;
        }

        @Override
        public void onRecordsLost(long fromOffset) {}

        @Override
        public void onRepaired() {}
      };

  /** Returns the rate-limited logger for messages about the partition. */
  RateLimitedPartitionLogger logger();

  /**
   * Returns true if the log may recreate its missing files. It may not if the whole log directory
   * has been removed or unmounted.
   */
  boolean allowsRepair();

  /**
   * Reports that a repair of missing or corrupt files is about to drop records from this offset on.
   * It is called before readers see the gap. The listener must not call back into the log.
   */
  void onRecordsLost(long fromOffset);

  /** Returns whether the log has lost records that another replica may have. Thread-safe. */
  default boolean isIncomplete() {
    return false;
  }

  /**
   * Reports that the log has recreated files that were missing from its directory. The listener
   * must not call back into the log.
   */
  void onRepaired();

  /** Reports how long an fsync of the whole log took. */
  default void onFlushed(long elapsedNanos) {}
}
