package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.RateLimitedPartitionLogger;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.segment.OpenSegmentCache;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a storage lane, the partitions whose logs are open on it, and their files that await
 * deletion. Methods must be called on the lane, or before the lane is started.
 */
final class StorageLane {
  private static final Logger log = LoggerFactory.getLogger(StorageLane.class);

  /** A partition with an open log, and the log directory that holds it. */
  record HostedPartition(LogDirectory directory, Partition partition) {}

  /**
   * The duration above which a write is assumed to have blocked on disk, in which case the next
   * write may block too.
   */
  private static final long SLOW_WRITE_NANOS = 20_000_000;

  private static final long SLOW_PERIOD_NANOS = 1_000_000_000;

  private final Lane lane;
  private final LogDirectory directory;
  private final FileDeletionQueue deletions = new FileDeletionQueue();
  private final OpenSegmentCache openFiles;
  private final Map<TopicPartition, HostedPartition> hosted = new LinkedHashMap<>();
  private final LogActivityTracker activity = new LogActivityTracker();

  /**
   * The last offsets of the partitions that are in a {@link FutureLogPromotion}. Their logs are
   * still in this directory, so the checkpoints must keep listing them.
   */
  private final Map<TopicPartition, LogCheckpointOffsets> detached = new HashMap<>();

  private final ArrayDeque<Partition> staged = new ArrayDeque<>();
  private final LeaderAndIsrRetryQueue retryQueue;
  private final RateLimitedPartitionLogger logger;
  private final LogDirCheckpointWriter checkpoints;
  private volatile boolean used;
  private volatile boolean stalled;
  private volatile boolean slow;
  private long lastSlowWriteNanos;
  private boolean closed;

  /**
   * Creates the state of one storage lane.
   *
   * @param maxOpenSegments the limit on segments with open files
   */
  StorageLane(
      Lane lane, LogDirectory directory, int maxOpenSegments, LogDirCheckpointWriter checkpoints) {
    this.lane = lane;
    this.directory = directory;
    this.retryQueue = new LeaderAndIsrRetryQueue(lane);
    this.openFiles = new OpenSegmentCache(maxOpenSegments, lane, this::repair);
    this.logger =
        new RateLimitedPartitionLogger(
            task -> lane.schedule(RateLimitedPartitionLogger.WINDOW_MS, task));
    this.checkpoints = checkpoints;
    lane.markBlocking();
    lane.onDrained(this::commitAppends);
  }

  Lane lane() {
    return lane;
  }

  /** Returns the log directory that holds all logs of this lane. Thread-safe. */
  LogDirectory directory() {
    return directory;
  }

  /**
   * Includes the lane in periodic maintenance, which skips unused lanes so that their threads never
   * start. Thread-safe.
   */
  void markUsed() {
    used = true;
  }

  boolean isUsed() {
    return used;
  }

  /** Returns true if the lane is blocked; see {@link LogDirStallDetector}. Thread-safe. */
  boolean isStalled() {
    return stalled;
  }

  void setStalled(boolean stalled) {
    this.stalled = stalled;
  }

  FileDeletionQueue deletions() {
    return deletions;
  }

  LeaderAndIsrRetryQueue retryQueue() {
    return retryQueue;
  }

  RateLimitedPartitionLogger logger() {
    return logger;
  }

  /**
   * Restores the files of a partition's log after another process deleted one of them. Does nothing
   * if another lane owns that log.
   */
  void repair(Path file) {
    for (HostedPartition entry : hosted.values()) {
      if (file.startsWith(entry.partition().log().directory())) {
        entry.partition().scheduleRepair();
      }
    }
  }

  /** Starts hosting a partition whose log is in this lane's directory. */
  void put(Partition partition) {
    bindLog(partition.log(), partition);
    hosted.put(partition.topicPartition(), new HostedPartition(directory, partition));
    activity.add(partition);
  }

  /** Registers a log with this lane's open segment cache and its partition's data loss handler. */
  void bindLog(PartitionLog partitionLog, Partition partition) {
    partitionLog.setOpenSegmentCache(openFiles);
    partitionLog.setOwner(partition.dataLossHandler().withDirectory(directory));
  }

  /**
   * Returns whether this lane still hosts the partition, which is false once the partition has been
   * deleted or passed to another lane.
   */
  boolean hosts(Partition partition) {
    HostedPartition entry = get(partition.topicPartition());
    return entry != null && entry.partition() == partition;
  }

  /**
   * Stops hosting a partition that is passed to another lane. The checkpoints list its log until
   * {@link #removeDetached} is called.
   */
  void detach(Partition partition) {
    TopicPartition topicPartition = partition.topicPartition();
    remove(topicPartition);
    staged.removeIf(entry -> entry == partition);
    detached.put(topicPartition, partition.log().checkpointOffsets());
    if (retryQueue.remove(topicPartition)) {
      // The partition had a LeaderAndIsr state queued for a retry on this lane. That retry is
      // dropped, so ask the controller to resend the state.
      partition.dataLossHandler().requestLeaderAndIsr();
    }
  }

  /**
   * Removes a partition that was handed to another lane from the offsets that this lane contributes
   * to the checkpoint files.
   */
  void removeDetached(Partition partition) {
    lane.assertOwner();
    detached.remove(partition.topicPartition());
  }

  @Nullable HostedPartition get(TopicPartition topicPartition) {
    lane.assertOwner();
    return hosted.get(topicPartition);
  }

  void remove(TopicPartition topicPartition) {
    lane.assertOwner();
    HostedPartition removed = hosted.remove(topicPartition);
    if (removed != null) {
      activity.remove(removed.partition());
    }
  }

  /** Returns whether any log may need the frequent maintenance tasks. Thread-safe. */
  boolean hasActiveLogs() {
    return activity.hasActive();
  }

  LogActivityTracker activity() {
    lane.assertOwner();
    return activity;
  }

  /**
   * Returns a copy of the hosted partitions, so that the caller may add or remove partitions while
   * iterating.
   */
  Collection<HostedPartition> all() {
    lane.assertOwner();
    return List.copyOf(hosted.values());
  }

  /**
   * Registers a partition whose buffered appends must be written once the lane has run its queued
   * tasks.
   */
  void onStaged(Partition partition) {
    lane.assertOwner();
    staged.addLast(partition);
  }

  private void commitAppends() {
    if (staged.isEmpty()) {
      return;
    }
    long startNanos = lane.clock().nanoTime();
    Partition next;
    while ((next = staged.pollFirst()) != null) {
      next.commitAppends();
    }
    long endNanos = lane.clock().nanoTime();
    if (endNanos - startNanos > SLOW_WRITE_NANOS) {
      lastSlowWriteNanos = endNanos;
      slow = true;
    } else if (slow && endNanos - lastSlowWriteNanos > SLOW_PERIOD_NANOS) {
      slow = false;
    }
  }

  /**
   * Returns true if no recent write has blocked. Writes block when the kernel has too many dirty
   * pages. Thread-safe.
   */
  boolean isDiskFast() {
    return !slow;
  }

  /** Deletes the files whose deletion delay has expired. */
  void runDeletions(long nowMs) {
    lane.assertOwner();
    try {
      deletions.deleteDue(nowMs);
    } catch (StorageException e) {
      // The failed deletion does not affect the log: the file is already unused, and the next
      // startup deletes it.
      log.warn(
          "Failed to delete an obsolete log segment file; the next startup will retry reason={}",
          e.getMessage());
    }
  }

  /** Returns the checkpoint offsets of this lane's logs. */
  List<LogCheckpointOffsets> checkpointOffsets() {
    lane.assertOwner();
    List<LogCheckpointOffsets> offsets = activity.checkpointOffsets();
    offsets.addAll(detached.values());
    return offsets;
  }

  /**
   * Rewrites the checkpoints of the directory that holds a partition.
   *
   * @param onWritten run on the partition's lane once they are written
   * @param onDiskFull run on the partition's lane instead if the disk is full
   */
  void refreshCheckpoints(TopicPartition topicPartition, Runnable onWritten, Runnable onDiskFull) {
    HostedPartition entry = get(topicPartition);
    if (entry == null) {
      onWritten.run();
    } else {
      Executor owner = entry.partition().executor();
      checkpoints.refresh(() -> owner.execute(onWritten), () -> owner.execute(onDiskFull));
    }
  }

  /** Queues a write of the directory's checkpoints, which nothing waits for. */
  void checkpointRecoveryPoints() {
    checkpoints.refresh(() -> {}, () -> {});
  }

  /**
   * Schedules a test write to the log directory that holds a partition; see {@link
   * LogDirCheckpointWriter#probeDisk}.
   */
  void probeDisk(TopicPartition topicPartition) {
    HostedPartition entry = get(topicPartition);
    if (entry != null) {
      checkpoints.probeDisk();
    }
  }

  /** Returns whether {@link #closeLogs} has run. No log may be opened or deleted after it. */
  boolean isClosed() {
    return closed;
  }

  /**
   * Closes and removes all logs.
   *
   * @param maxInFlight how many logs may be fsynced at a time
   * @param onClosed receives each log's directory and final offsets
   * @param onFailure receives each log that could not be closed
   * @param onUnclean receives the directory of each log that needs recovery at the next startup
   */
  void closeLogs(
      int maxInFlight,
      BiConsumer<LogDirectory, LogCheckpointOffsets> onClosed,
      BiConsumer<PartitionLog, StorageException> onFailure,
      Consumer<LogDirectory> onUnclean) {
    lane.assertOwner();
    closed = true;
    retryQueue.clear();
    BiConsumer<PartitionLog, @Nullable StorageException> report =
        (partitionLog, failure) -> {
          if (failure != null) {
            onFailure.accept(partitionLog, failure);
          } else if (partitionLog.pendingVerification() != null) {
            onUnclean.accept(directory);
          }
          // Unless the disk has failed, the log's offsets are still valid and can be checkpointed.
          if (failure == null || failure.isRetriable() || failure.getCause() == null) {
            onClosed.accept(directory, partitionLog.checkpointOffsets());
          }
        };
    // All partitions stop first, so that their callbacks cannot reach a log that is being fsynced.
    List<PartitionLog> stopped = new ArrayList<>();
    for (HostedPartition entry : hosted.values()) {
      Partition partition = entry.partition();
      activity.remove(partition);
      if (partition.isOffline()) {
        onUnclean.accept(directory);
      }
      try {
        partition.onStop();
        stopped.add(partition.log());
      } catch (StorageException e) {
        report.accept(partition.log(), e);
      }
    }
    try (LogCloser closer = new LogCloser(maxInFlight)) {
      stopped.forEach(each -> closer.add(each, failure -> report.accept(each, failure)));
    }
    hosted.clear();
    if (!detached.isEmpty()) {
      detached.values().forEach(offsets -> onClosed.accept(directory, offsets));
      onUnclean.accept(directory);
    }
  }
}
