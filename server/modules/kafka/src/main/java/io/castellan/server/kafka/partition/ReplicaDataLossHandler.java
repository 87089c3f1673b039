package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogEventListener;
import io.castellan.server.kafka.log.RateLimitedPartitionLogger;
import io.castellan.server.kafka.log.ReplicaDataLossMarkerFile;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Handles a replica whose log has lost records while its disk still works. Owned by the partition's
 * lane.
 *
 * <p>If other replicas are in the ISR, they have the records. This replica then reports a storage
 * error until the controller removes it from the ISR. Once a leader serves, it truncates its log at
 * the first lost offset, and fetches the rest again. If it is the only ISR member, it continues
 * with the gap.
 */
final class ReplicaDataLossHandler implements PartitionLogEventListener {
  private static final Logger log = LoggerFactory.getLogger(ReplicaDataLossHandler.class);
  private static final long NONE_LOST = Long.MAX_VALUE;
  private static final long REPORT_INTERVAL_MS = 5_000;

  private final Partition partition;
  private final int brokerId;
  private final Runnable reportToController;
  private @Nullable LogDirectory directory;
  private volatile long firstLostOffset = NONE_LOST;
  private boolean reporting;
  private boolean caughtUp;
  private boolean tailInDoubt;
  private boolean mayBeSnapshot;

  /** Whether the marker file stays until the {@link CompactionGuard} has what was truncated. */
  private boolean awaitsReplacements;

  /** The directory that is known to have {@link ReplicaFlag#INTACT}. */
  private volatile @Nullable Path markedIntact;

  /**
   * Creates the data loss handler of one replica.
   *
   * @param reportToController asks the controller to resend this broker's partition states
   */
  ReplicaDataLossHandler(Partition partition, int brokerId, Runnable reportToController) {
    this.partition = partition;
    this.brokerId = brokerId;
    this.reportToController = reportToController;
  }

  /** Sets the directory that holds the log and returns this handler. */
  PartitionLogEventListener withDirectory(LogDirectory logDirectory) {
    directory = logDirectory;
    return this;
  }

  /**
   * Loads the offset of the first lost record from the data loss marker file. That file exists if
   * the previous broker process stopped before it had recovered from the loss. Call before the
   * first LeaderAndIsr request.
   */
  void restore() {
    mayBeSnapshot = partition.storage().directory().hadProcessCrash();
    firstLostOffset = ReplicaDataLossMarkerFile.read(partition.log().directory()).orElse(NONE_LOST);
    if (isIncomplete()) {
      ReplicaFlag.INTACT.set(partition.log().directory(), false);
    }
  }

  @Override
  public RateLimitedPartitionLogger logger() {
    return partition.storage().logger();
  }

  @Override
  public boolean allowsRepair() {
    return directory != null && directory.isInPlace();
  }

  @Override
  public void onRecordsLost(long fromOffset) {
    PartitionRole role = partition.role();
    if (role.isLeader() && role.isr().size() == 1) {
      return;
    }
    markedIntact = null;
    caughtUp = false;
    ReplicaFlag.INTACT.set(partition.log().directory(), false);
    if (fromOffset < firstLostOffset) {
      firstLostOffset = fromOffset;
      ReplicaDataLossMarkerFile.write(
          partition.log().directory(), awaitsReplacements ? 0 : fromOffset);
    }
    if (role.isLeader() || role.isFollower()) {
      partition.markOffline();
      partition.executor().execute(this::startReporting);
    }
  }

  /** Returns whether a crash may have cut off records that another replica still has. */
  boolean isTailInDoubt() {
    return tailInDoubt;
  }

  /**
   * Returns whether the log should be compared with the followers' before it leads. A killed
   * process loses nothing, but a snapshot of its volume that is restored on the same host looks the
   * same.
   */
  boolean needsComparison() {
    return tailInDoubt || mayBeSnapshot;
  }

  /**
   * Doubts the end of a log that has just been opened, if this start or an earlier one followed a
   * loss.
   */
  void onOpened(LogDirectory opened) {
    tailInDoubt =
        opened.mayHaveLostRecords()
            || partition.log().lostTailOffset() >= 0
            || opened.state().isTailInDoubt(partition.topicPartition());
    opened.state().setTailInDoubt(partition.topicPartition(), tailInDoubt);
  }

  void onTailVerified() {
    mayBeSnapshot = false;
    if (tailInDoubt) {
      tailInDoubt = false;
      partition.storage().directory().state().setTailInDoubt(partition.topicPartition(), false);
    }
  }

  /** Notes whether a fetch has reached the leader's high watermark. */
  void onFetched(boolean complete) {
    caughtUp = complete;
    mayBeSnapshot &= !complete || partition.recovery() != null;
  }

  /** Marks a replica that is in the ISR as intact, once it leads or has caught up. Thread-safe. */
  void markIntact() {
    if (!partition.log().directory().equals(markedIntact)) {
      partition
          .executor()
          .executeOnLaneThread(() -> {
            Path path = partition.log().directory();
            if (!isIncomplete()
                && (caughtUp || partition.role().isLeader())
                && ReplicaFlag.INTACT.set(path, true)) {
              markedIntact = path;
            }
          });
    }
  }

  @Override
  public void onFlushed(long elapsedNanos) {
    partition.onFlushed(elapsedNanos);
  }

  @Override
  public void onRepaired() {
    partition
        .executor()
        .executeOnLaneThread(() ->
            partition.runMaintenance(repaired -> {
              restoreTopicId(repaired);
              partition
                  .storage()
                  .refreshCheckpoints(partition.topicPartition(), () -> {}, () -> {});
            }));
  }

  /** Rewrites {@code partition.metadata} if it has been deleted externally. */
  void restoreTopicId(PartitionLog partitionLog) {
    Uuid topicId = partition.topicId();
    if (topicId != null
        && partition.topicIdState().isOnDisk()
        && Files.notExists(partitionLog.directory().resolve(PartitionMetadataFile.FILE))) {
      PartitionMetadataFile.write(partitionLog.directory(), topicId);
    }
  }

  /**
   * Reports to the controller that the partition is offline until restart, although its directory
   * is online.
   */
  void onOffline() {
    firstLostOffset = NONE_LOST;
    reportToController.run();
  }

  /**
   * Returns true if this replica has lost records, and has neither truncated its log nor accepted
   * the gap.
   */
  @Override
  public boolean isIncomplete() {
    return firstLostOffset != NONE_LOST;
  }

  /**
   * Prepares a replica that has lost records for the leader or follower role that a LeaderAndIsr
   * request assigns.
   *
   * @return false if this replica is in the ISR together with other replicas, in which case it must
   *     stay offline until it is removed from the ISR
   */
  boolean prepareForRole(LeaderAndIsrPartitionState partitionState) {
    if (!isIncomplete()) {
      return true;
    }
    boolean inSync = partitionState.isr().contains(brokerId);
    if (inSync && partitionState.isr().size() > 1) {
      partition.markOffline();
      startReporting();
      return false;
    }
    partition.onStop();
    if (!inSync && partitionState.leader() < 0) {
      // Do not truncate while the partition has no leader. An unclean election may choose this
      // replica, which then needs the records that follow the lost ones.
      return true;
    }
    if (inSync) {
      awaitsReplacements = false;
      endLoss();
    } else if (!hasRecordsAfterLoss()) {
      truncate(partitionState.leader(), partitionState.leaderEpoch());
    }
    // Invariant: the records after the lost ones stay until a leader serves, because it may need
    // them for its UncleanRecovery. The replicator truncates them before its first fetch.
    return true;
  }

  /** A log that has lost its start is of no use to a leader, which would delete its own. */
  private boolean hasRecordsAfterLoss() {
    LogView view = partition.view();
    return firstLostOffset >= view.segments()[0].baseOffset()
        && firstLostOffset < view.logEndOffset()
        && view.latestLeaderEpoch() >= 0
        && !partition.compactionGuard().isRefetchDue();
  }

  /** Truncates the log at the first lost offset. The replica must be out of the ISR. */
  void truncate(int leader, int leaderEpoch) {
    PartitionLog local = partition.log();
    logger()
        .log(
            log,
            Level.WARN,
            "This replica lost records in a crash or disk failure; truncating its log to the first lost offset and fetching the rest from the leader",
            partition.topicPartition(),
            "leader={} fromOffset={} untilOffset={}",
            leader,
            firstLostOffset,
            local.logEndOffset());
    awaitsReplacements = partition.compactionGuard().prepareToRepair(firstLostOffset, leaderEpoch);
    if (awaitsReplacements) {
      // A restart forgets which replacements the rest of the log needs, so it must fetch all again.
      ReplicaDataLossMarkerFile.write(local.directory(), 0);
    }
    local.truncateTo(firstLostOffset, partition.lane().clock().wallClockMs());
    local.flush();
    if (!partition.isOffline()) { // The truncation may have found a further loss.
      endLoss();
    }
  }

  private void endLoss() {
    restoreTopicId(partition.log());
    if (!awaitsReplacements) {
      ReplicaDataLossMarkerFile.delete(partition.log().directory());
    }
    firstLostOffset = NONE_LOST;
    partition.storage().refreshCheckpoints(partition.topicPartition(), () -> {}, () -> {});
  }

  void endRepair() {
    if (awaitsReplacements && !isIncomplete()) {
      ReplicaDataLossMarkerFile.delete(partition.log().directory());
      awaitsReplacements = false;
    }
  }

  /** Asks the controller to resend this broker's partition states. */
  void requestLeaderAndIsr() {
    reportToController.run();
  }

  private void startReporting() {
    if (!reporting) {
      reporting = true;
      report();
    }
  }

  private void report() {
    reporting = isIncomplete() && partition.isOffline() && !partition.log().isClosed();
    if (reporting) {
      reportToController.run();
      partition.executor().schedule(REPORT_INTERVAL_MS, this::report);
    }
  }
}
