package io.castellan.server.kafka.partition;

import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.SegmentFlushTask;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.segment.PostRecoverySegmentCrcCheck;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.storage.StorageException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Schedules periodic log maintenance: retention, flushing closed segments, checkpoints, producer
 * expiration, ISR shrinking and file deletion. Owned by its own lane, which only triggers the work.
 * Work that touches a log runs on that log's storage lane. The frequent tasks visit only the logs
 * that have changed; see {@link LogActivityTracker}.
 */
public final class LogMaintenanceScheduler {

  /**
   * The intervals of the maintenance tasks.
   *
   * @param initialDelayMs the delay before the first retention check
   * @param retentionCheckMs {@code log.retention.check.interval.ms}
   * @param flushCheckMs {@code log.flush.scheduler.interval.ms}
   * @param highWatermarkCheckpointMs {@code replica.high.watermark.checkpoint.interval.ms}
   * @param offsetCheckpointMs the interval of the recovery point and log start offset checkpoints
   * @param producerExpirationCheckMs the interval of the check for idle producers
   * @param isrCheckMs the interval of the checks for lagging followers and completed fetches
   */
  public record Config(
      long initialDelayMs,
      long retentionCheckMs,
      long flushCheckMs,
      long highWatermarkCheckpointMs,
      long offsetCheckpointMs,
      long producerExpirationCheckMs,
      long isrCheckMs) {}

  /**
   * The number of bytes appended to a log between two crash recovery checkpoints. After a process
   * crash, recovery scans from the last checkpoint, so it reads at most this many bytes plus the
   * last few seconds of appends.
   */
  private static final int RECOVERY_MARK_INTERVAL_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(LogMaintenanceScheduler.class);

  /** How long after the first retention check a large cluster's controller may still be working. */
  private static final long ASSIGNMENT_WAIT_MS = 60_000;

  /**
   * The maximum number of logs whose crash recovery checkpoint is written in one task. The limit
   * keeps the lane from being blocked for more than a few milliseconds.
   */
  private static final int MARKS_PER_TASK = 10;

  /**
   * The interval at which the broker checks for active segment files that were deleted externally,
   * and restores them. If the broker crashes between such a deletion and the next check, the
   * segment's records are lost.
   */
  private static final long FILE_CHECK_MS = 1000;

  /**
   * The maximum number of active segments per lane that are checked each second for external
   * deletion. The remaining segments are checked at the checkpoint interval.
   */
  private static final int FILES_PER_CHECK = 256;

  /**
   * The delay before retrying a segment CRC check that could not be completed. The log's recovery
   * point cannot advance until the check completes.
   */
  private static final long VERIFY_RETRY_MS = 30_000;

  /** The interval of the retention check on a full disk. */
  private static final long FULL_DISK_CHECK_MS = 1000;

  /**
   * How long a disk counts as full for that check after a write has failed. A large write that is
   * rolled back leaves some room, so such a disk is full only now and then.
   */
  private static final long FULL_DISK_PERIOD_MS = 600_000;

  private final Config config;
  private final LongSupplier producerExpirationMs;
  private final LogManager logManager;
  private final Lane lane;

  /** For each log directory, the lane that fsyncs its closed segments. */
  private final Map<LogDirectory, Lane> flushLanes = new HashMap<>();

  /**
   * Creates the scheduler.
   *
   * @param producerExpirationMs a thread-safe supplier of {@code producer.id.expiration.ms}
   * @param lane the lane that owns the scheduler
   * @param flushLanes the lanes that fsync segments, ideally one per log directory
   */
  public LogMaintenanceScheduler(
      Config config,
      LongSupplier producerExpirationMs,
      LogManager logManager,
      Lane lane,
      LaneGroup flushLanes) {
    this.config = config;
    this.producerExpirationMs = producerExpirationMs;
    this.logManager = logManager;
    this.lane = lane;
    for (LogDirectory directory : logManager.directories().online()) {
      this.flushLanes.put(directory, flushLanes.forHash(this.flushLanes.size()));
    }
  }

  /** Schedules the periodic tasks. Thread-safe, and may be called before the lane is started. */
  public void start() {
    for (LogDirStorage storage : logManager.directoryStorages()) {
      Lane checkpoints = storage.lanes().checkpoints();
      checkpoints.execute(() -> storage.diskSpace().watch(checkpoints));
    }
    lane.execute(() -> {
      schedulePeriodic(
          config.initialDelayMs(),
          config.retentionCheckMs(),
          () -> applyRetention(config.retentionCheckMs()));
      if (config.retentionCheckMs() != Long.MAX_VALUE) {
        schedulePeriodic(config.initialDelayMs(), FULL_DISK_CHECK_MS, this::freeFullDisks);
      }
      schedulePeriodic(config.isrCheckMs(), config.isrCheckMs(), this::shrinkIsrs);
      schedulePeriodic(config.isrCheckMs(), config.isrCheckMs(), this::purgeDelayedFetches);
      schedulePeriodic(config.flushCheckMs(), config.flushCheckMs(), this::flushDue);
      schedulePeriodic(
          config.producerExpirationCheckMs(),
          config.producerExpirationCheckMs(),
          this::expireProducers);
      long intervalMs = config.highWatermarkCheckpointMs();
      schedulePeriodic(
          intervalMs,
          intervalMs,
          () -> forEachCheckpointWriter(LogDirCheckpointWriter::writeHighWatermarks));
      schedulePeriodic(intervalMs, intervalMs, this::flushClosedSegments);
      schedulePeriodic(intervalMs, intervalMs, this::writeRecoveryMarks);
      schedulePeriodic(intervalMs, intervalMs, this::deleteFiles);
      schedulePeriodic(FILE_CHECK_MS, FILE_CHECK_MS, () -> checkAppendedFiles(FILES_PER_CHECK));
      schedulePeriodic(intervalMs, intervalMs, () -> checkAppendedFiles(Integer.MAX_VALUE));
      for (StorageLane owner : responsiveLanes()) {
        owner.lane().execute(() -> verifyNext(owner, owner.all().iterator()));
      }
      schedulePeriodic(
          config.offsetCheckpointMs(),
          config.offsetCheckpointMs(),
          () -> forEachCheckpointWriter(LogDirCheckpointWriter::writeOffsets));
    });
  }

  private void schedulePeriodic(long initialDelayMs, long periodMs, Runnable work) {
    if (periodMs == Long.MAX_VALUE) {
      // A period of Long.MAX_VALUE disables the task. That is the default of
      // log.flush.scheduler.interval.ms.
      return;
    }
    lane.scheduleTick(
        initialDelayMs,
        () -> {
          work.run();
          schedulePeriodic(periodMs, periodMs, work);
        });
  }

  /**
   * Returns the storage lanes that are not stalled. On a stalled lane, periodic tasks would pile
   * up.
   */
  private List<StorageLane> responsiveLanes() {
    return logManager.storageLanes().stream().filter(owner -> !owner.isStalled()).toList();
  }

  /** Returns those of them that have active logs. The others are not woken. */
  private List<StorageLane> activeLanes() {
    return responsiveLanes().stream().filter(StorageLane::hasActiveLogs).toList();
  }

  private void forEachCheckpointWriter(Consumer<LogDirCheckpointWriter> work) {
    for (LogDirectory directory : logManager.directories().online()) {
      LogDirStorage storage = logManager.storageOf(directory);
      if (!storage.isStalled()) {
        work.accept(storage.checkpoints());
      }
    }
  }

  private void forEachLog(BiConsumer<PartitionLog, Long> work) {
    for (StorageLane owner : responsiveLanes()) {
      owner
          .lane()
          .executeOnLaneThread(() -> {
            long nowMs = owner.lane().clock().wallClockMs();
            owner
                .all()
                .forEach(entry -> entry.partition().runMaintenance(log -> work.accept(log, nowMs)));
          });
    }
  }

  private void applyRetention(long intervalMs) {
    for (StorageLane owner : responsiveLanes()) {
      owner
          .lane()
          .executeOnLaneThread(
              () -> owner.all().forEach(entry -> applyRetention(entry.partition(), intervalMs)));
    }
  }

  /**
   * Applies retention to a partition. Nothing is deleted while the topic config is unknown, because
   * the broker's default retention may be shorter than the topic's.
   */
  static void applyRetention(Partition partition, long intervalMs) {
    // Restore externally deleted files in a separate step from retention. Restoring can fail on a
    // full disk, and that failure must not keep retention from freeing space.
    partition.runMaintenance(PartitionLog::checkOpenFiles);
    partition.runMaintenance(log -> {
      if (partition.isConfigured()) {
        log.applyRetention(partition.lane().clock().wallClockMs());
        partition.dataLossHandler().restoreTopicId(log);
      } else if (partition.countUnassignedCheck() == 2 + ASSIGNMENT_WAIT_MS / intervalMs) {
        // The wait starts at check 1. Warn once, at the first check after it has ended.
        partition
            .logger()
            .log(
                LOG,
                Level.WARN,
                Fault.LOG_UNASSIGNED.text(),
                partition.topicPartition(),
                "directory={} bytes={}",
                log.directory(),
                log.view().sizeInBytes());
      }
    });
  }

  /**
   * Frees what has expired or was deleted on the disks that are full, without waiting for the
   * retention check or for {@code file.delete.delay.ms}. Readers keep the files that they have
   * open.
   */
  private void freeFullDisks() {
    long sinceMs = lane.clock().monotonicMs() - FULL_DISK_PERIOD_MS;
    for (StorageLane owner : responsiveLanes()) {
      if (logManager.diskSpace(owner.directory()).wasFullSince(sinceMs)) {
        owner.lane().executeOnLaneThread(() -> freeSpace(owner));
      }
    }
  }

  private static void freeSpace(StorageLane owner) {
    long nowMs = owner.lane().clock().wallClockMs();
    for (StorageLane.HostedPartition entry : owner.all()) {
      if (entry.partition().isConfigured()) {
        entry.partition().runMaintenance(log -> log.freeSpace(nowMs));
      }
    }
    owner.runDeletions(Long.MAX_VALUE);
  }

  private void checkAppendedFiles(int maxFiles) {
    for (StorageLane owner : activeLanes()) {
      owner
          .lane()
          .executeOnLaneThread(() -> {
            int remaining = maxFiles;
            for (Partition partition : owner.activity().activePartitions()) {
              if (partition.log().hasUncheckedAppends()) {
                partition.runMaintenance(PartitionLog::checkAppendedFile);
                if (--remaining == 0) {
                  return;
                }
              }
            }
          });
    }
  }

  /**
   * Runs the CRC checks that log recovery deferred, one log at a time. Runs on the storage lane
   * that owns those logs.
   */
  private void verifyNext(StorageLane owner, Iterator<StorageLane.HostedPartition> pending) {
    while (pending.hasNext()) {
      StorageLane.HostedPartition entry = pending.next();
      if (owner.hosts(entry.partition()) && entry.partition().log().pendingVerification() != null) {
        verify(owner, entry, () -> verifyNext(owner, pending));
        return;
      }
    }
  }

  /**
   * Verifies the segment CRCs whose check was deferred during log recovery. Works in chunks, so
   * that the flush lane can do other work in between.
   */
  private void verify(StorageLane owner, StorageLane.HostedPartition entry, Runnable next) {
    Partition partition = entry.partition();
    PostRecoverySegmentCrcCheck pending =
        owner.hosts(partition) ? partition.log().pendingVerification() : null;
    if (pending == null
        || pending.isDamaged()
        || partition.log().isClosed()
        || partition.isOffline()) {
      // The CRC check is complete or no longer needed. Any corruption that it found has already
      // triggered a repair of the log.
      next.run();
      return;
    }
    flushLanes
        .getOrDefault(entry.directory(), lane)
        .execute(() -> {
          try {
            pending.verifyNextChunk();
            owner.lane().execute(() -> verify(owner, entry, next));
          } catch (StorageException failure) {
            LOG.warn(
                "Could not verify a log's CRCs in the background after an unclean shutdown; each unflushed batch will be verified when it is first read partition={}"
                    + " reason={}",
                partition.topicPartition(),
                failure.getMessage());
            partition.onReadFailure();
            owner.lane().execute(next);
            if (failure.isRetriable()) {
              owner
                  .lane()
                  .execute(() ->
                      owner.lane().schedule(VERIFY_RETRY_MS, () -> verify(owner, entry, () -> {})));
            }
          }
        });
  }

  private void shrinkIsrs() {
    for (StorageLane owner : responsiveLanes()) {
      owner.lane().execute(() -> owner.all().forEach(entry -> entry.partition().maybeShrinkIsr()));
    }
  }

  /** An idle partition would otherwise keep closed fetch sessions on the heap indefinitely. */
  private void purgeDelayedFetches() {
    for (StorageLane owner : responsiveLanes()) {
      owner
          .lane()
          .execute(() ->
              owner.all().forEach(entry -> entry.partition().delayedFetches().purgeCompleted()));
    }
  }

  private void flushDue() {
    forEachLog((log, nowMs) -> log.flushIfDue(nowMs));
  }

  private void expireProducers() {
    long idleMs = producerExpirationMs.getAsLong();
    forEachLog((log, nowMs) -> log.expireProducers(nowMs, idleMs));
  }

  private void deleteFiles() {
    for (StorageLane owner : responsiveLanes()) {
      owner
          .lane()
          .executeOnLaneThread(() -> owner.runDeletions(owner.lane().clock().wallClockMs()));
    }
  }

  /** Fsyncs closed segments on the flush lanes, so that appends do not wait for it. */
  private void flushClosedSegments() {
    for (StorageLane owner : activeLanes()) {
      owner.lane().execute(() -> flushClosedSegments(owner));
    }
  }

  private void flushClosedSegments(StorageLane owner) {
    Lane flushLane = flushLanes.getOrDefault(owner.directory(), lane);
    for (Partition partition : owner.activity().activePartitions()) {
      partition.runMaintenance(log -> {
        SegmentFlushTask task = log.pendingFlush();
        if (task != null) {
          flushLane.execute(() -> flush(partition, log, task));
        }
      });
    }
  }

  /**
   * Saves, for each log, the position from which recovery resumes scanning after a process crash.
   */
  private void writeRecoveryMarks() {
    for (StorageLane owner : activeLanes()) {
      owner
          .lane()
          .execute(
              () -> writeSomeRecoveryMarks(owner, owner.activity().activePartitions().iterator()));
    }
  }

  /**
   * Saves, for each remaining log, the position from which crash recovery resumes. Each lane task
   * handles only a few logs, so that a lane with thousands of logs does not delay appends.
   */
  private static void writeSomeRecoveryMarks(StorageLane owner, Iterator<Partition> pending) {
    int[] marksWritten = {0};
    while (marksWritten[0] < MARKS_PER_TASK && pending.hasNext()) {
      Partition partition = pending.next();
      if (!owner.hosts(partition)) {
        continue;
      }
      partition.runMaintenance(log -> {
        // Skip a closed log, which was deleted after this task was scheduled.
        if (!log.isClosed() && log.maybeWriteRecoveryMark(RECOVERY_MARK_INTERVAL_BYTES)) {
          marksWritten[0]++;
        }
      });
      // A log may become idle only here, because its pending maintenance does not include a
      // recovery mark that is due.
      owner.activity().maybeMarkIdle(partition);
    }
    if (pending.hasNext()) {
      // Process the remaining logs after a short delay. This lets the lane's task queue drain, and
      // the lane writes buffered appends only when that queue is empty.
      owner.lane().schedule(1, () -> writeSomeRecoveryMarks(owner, pending));
    }
  }

  /** Writes a directory's cleaner offset checkpoint. Thread-safe. */
  public void onCleaned(LogDirectory directory) {
    logManager.storageOf(directory).checkpoints().writeCleanerCheckpoint();
  }

  /**
   * Runs a flush task on the calling thread and reports the result on the partition's lane.
   *
   * @param sourceLog the log that created the task; the result is ignored if the partition has
   *     since moved to another log directory and has a new log
   */
  public static void flush(Partition partition, PartitionLog sourceLog, SegmentFlushTask task) {
    StorageException[] failure = new StorageException[1];
    try {
      long startNanos = System.nanoTime();
      task.run();
      partition.onFlushed(System.nanoTime() - startNanos);
    } catch (StorageException e) {
      failure[0] = e;
    }
    partition
        .executor()
        .execute(() ->
            partition.runMaintenance(log -> {
              if (log != sourceLog) {
                return;
              }
              log.onFlushed(task);
              // A closed log was deleted during the flush, so a failure to flush it can be
              // ignored.
              if (failure[0] != null && !log.isClosed()) {
                throw failure[0];
              }
              if (!task.isDone()) {
                // The flush did not finish because a segment file is missing. It may have
                // been deleted externally, so schedule a repair of the log.
                partition.scheduleRepair();
              } else if (LogCluster.isDense(partition.topicPartition().topic())) {
                // An AMQP shard is recovered from here, and never from a recovery mark.
                partition.storage().checkpointRecoveryPoints();
              }
            }));
  }
}
