package io.castellan.server.kafka.log;

/**
 * What a {@link PartitionLog} needs from the partition that it serves. Called on the log's lane.
 */
public interface LogOwner {
  /** For a log that serves no partition, such as the copy of a move. It is never repaired. */
  LogOwner NONE =
      new LogOwner() {
        @Override
        public PartitionLogger logger() {
          return new PartitionLogger(Runnable::run);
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

  /** Returns where lines about the partition go. */
  PartitionLogger logger();

  /** Returns whether missing files may be created again: not if their volume is gone. */
  boolean allowsRepair();

  /**
   * The log is about to get a gap. Called in the middle of a change, before readers see it, so the
   * owner must not call the log.
   */
  void onRecordsLost(long fromOffset);

  /** Files were created again. The owner must not call the log from here. */
  void onRepaired();
}
