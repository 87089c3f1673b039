package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.FlushTask;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.Verification;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.storage.StorageException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Schedules periodic log maintenance: retention, flushing closed segments, checkpoints, producer
 * expiration, ISR shrinking and file deletion. Owned by its own lane, which may block on disk. Work
 * that touches a log runs on that log's storage lane.
 */
public final class Upkeep {

  /**
   * The intervals of the maintenance tasks.
   *
   * @param initialDelayMs the delay before the first retention check
   * @param retentionCheckMs {@code log.retention.check.interval.ms}
   * @param flushCheckMs {@code log.flush.scheduler.interval.ms}
   * @param highWatermarkCheckpointMs {@code replica.high.watermark.checkpoint.interval.ms}
   * @param offsetCheckpointMs the interval of the recovery point and log start offset checkpoints
   * @param producerExpirationCheckMs the interval of the check for idle producers
   * @param isrCheckMs the interval of the check for lagging followers
   */
  public record Settings(
      long initialDelayMs,
      long retentionCheckMs,
      long flushCheckMs,
      long highWatermarkCheckpointMs,
      long offsetCheckpointMs,
      long producerExpirationCheckMs,
      long isrCheckMs) {}

  /**
   * Bounds how much of each log is scanned after a process crash, apart from the last few seconds
   * of records.
   */
  private static final int MOST_UNMARKED_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

  /**
   * The number of recovery marks written per task, which keeps the lane from being blocked for more
   * than a few milliseconds.
   */
  private static final int MARKS_AT_ONCE = 10;

  /** How soon a deleted active segment is restored. A crash before then loses its records. */
  private static final long FILE_CHECK_MS = 1000;

  /**
   * The number of active segments per lane that each frequent check covers. The rest are checked at
   * the checkpoint interval.
   */
  private static final int FILES_PER_CHECK = 256;

  /**
   * The delay before a failed CRC check is retried. The log's recovery point cannot advance until
   * it completes.
   */
  private static final long VERIFY_RETRY_MS = 30_000;

  private final Settings settings;
  private final LongSupplier producerExpirationMs;
  private final LogManager logManager;
  private final Lane lane;
  private final Checkpoints checkpoints;

  /** The lane that fsyncs the closed segments of each log directory. */
  private final Map<LogDirectory, Lane> forces = new HashMap<>();

  /**
   * Creates the scheduler.
   *
   * @param producerExpirationMs a thread-safe supplier of {@code producer.id.expiration.ms}
   * @param lane the owning lane; it must not block for longer than a checkpoint write, because
   *     truncating followers and the controller wait for it
   * @param flushLanes the lanes that fsync segments, ideally one per log directory
   */
  public Upkeep(
      Settings settings,
      LongSupplier producerExpirationMs,
      LogManager logManager,
      Lane lane,
      LaneGroup forces) {
    this.settings = settings;
    this.producerExpirationMs = producerExpirationMs;
    this.logManager = logManager;
    this.lane = lane;
    for (LogDirectory directory : logManager.directories().online()) {
      this.forces.put(directory, forces.of(this.forces.size()));
    }
    this.checkpoints = logManager.checkpoints();
  }

  /** Schedules the periodic tasks. Thread-safe, and may be called before the lane is started. */
  public void start() {
    lane.execute(
        () -> {
          repeat(settings.initialDelayMs(), settings.retentionCheckMs(), this::applyRetention);
          repeat(settings.isrCheckMs(), settings.isrCheckMs(), this::expireReplicas);
          repeat(settings.flushCheckMs(), settings.flushCheckMs(), this::flushDue);
          repeat(
              settings.producerExpirationCheckMs(),
              settings.producerExpirationCheckMs(),
              this::expireProducers);
          long often = settings.highWatermarkCheckpointMs();
          repeat(often, often, checkpoints::writeHighWatermarks);
          repeat(often, often, this::forceClosedSegments);
          repeat(often, often, this::markLogs);
          repeat(often, often, this::deleteFiles);
          repeat(FILE_CHECK_MS, FILE_CHECK_MS, () -> checkAppendedFiles(FILES_PER_CHECK));
          repeat(often, often, () -> checkAppendedFiles(Integer.MAX_VALUE));
          for (StorageLane owner : logManager.storageLanes()) {
            owner.lane().execute(() -> verifyNext(owner, owner.all().iterator()));
          }
          repeat(
              settings.offsetCheckpointMs(),
              settings.offsetCheckpointMs(),
              checkpoints::writeOffsets);
        });
  }

  private void repeat(long firstMs, long everyMs, Runnable work) {
    if (everyMs == Long.MAX_VALUE) {
      return; // disabled, which is the default for log.flush.scheduler.interval.ms
    }
    lane.schedule(
        firstMs,
        () -> {
          work.run();
          repeat(everyMs, everyMs, work);
        });
  }

  private void forEachLog(BiConsumer<PartitionLog, Long> work) {
    for (StorageLane owner : logManager.storageLanes()) {
      owner
          .lane()
          .executeUnlent(
              () -> {
                long nowMs = owner.lane().clock().wallClockMs();
                owner
                    .all()
                    .forEach(one -> one.partition().onUpkeep(log -> work.accept(log, nowMs)));
              });
    }
  }

  private void applyRetention() {
    for (StorageLane owner : logManager.storageLanes()) {
      owner.lane().executeUnlent(() -> owner.all().forEach(one -> applyRetention(one.partition())));
    }
  }

  /**
   * Applies retention, unless the topic config is unknown, because the broker's default retention
   * may be shorter.
   */
  static void applyRetention(Partition partition) {
    // Run the repair as a separate task, because it may fail for lack of the disk space that
    // retention frees.
    partition.onUpkeep(PartitionLog::checkOpenFiles);
    partition.onUpkeep(
        log -> {
          if (partition.isConfigured()) {
            log.applyRetention(partition.lane().clock().wallClockMs());
            partition.losses().restoreTopicId(log);
          } else if (partition.markUnassigned()) {
            partition
                .logger()
                .log(
                    LOG,
                    Level.WARN,
                    "No controller has assigned this log to the broker, so it is not served and"
                        + " retention does not apply. If its topic no longer exists, as after"
                        + " ZooKeeper lost its data, stop the broker and delete the directory",
                    partition.topicPartition(),
                    "directory={} bytes={}",
                    log.directory(),
                    log.view().sizeInBytes());
          }
        });
  }

  private void checkAppendedFiles(int most) {
    for (StorageLane owner : logManager.storageLanes()) {
      owner
          .lane()
          .executeUnlent(
              () -> {
                int left = most;
                for (StorageLane.Hosted one : owner.all()) {
                  if (one.partition().log().hasUncheckedAppends() && left-- > 0) {
                    one.partition().onUpkeep(PartitionLog::checkAppendedFile);
                  }
                }
              });
    }
  }

  /**
   * Runs the deferred CRC checks of a storage lane's logs, one log at a time. Runs on that lane.
   */
  private void verifyNext(StorageLane owner, Iterator<StorageLane.Hosted> rest) {
    while (rest.hasNext()) {
      StorageLane.Hosted one = rest.next();
      if (one.partition().log().pendingVerification() != null) {
        verify(one, () -> verifyNext(owner, rest));
        return;
      }
    }
  }

  /**
   * Runs a log's deferred CRC check in chunks, so that the flush lane can do other work in between.
   */
  private void verify(StorageLane.Hosted one, Runnable next) {
    Partition partition = one.partition();
    Verification pending = partition.log().pendingVerification();
    if (pending == null
        || pending.isDamaged()
        || partition.log().isClosed()
        || partition.isOffline()) {
      next.run(); // any corruption has already triggered a repair
      return;
    }
    forces
        .getOrDefault(one.directory(), lane)
        .execute(
            () -> {
              try {
                pending.advance();
                partition.lane().execute(() -> verify(one, next));
              } catch (StorageException failed) {
                LOG.warn(
                    "Cannot verify unflushed batches in the background; they are verified when read"
                        + " partition={} reason={}",
                    partition.topicPartition(),
                    failed.getMessage());
                partition.onUnreadable();
                partition.lane().execute(next);
                if (failed.isRetriable()) {
                  Lane owner = partition.lane();
                  owner.execute(() -> owner.schedule(VERIFY_RETRY_MS, () -> verify(one, () -> {})));
                }
              }
            });
  }

  private void expireReplicas() {
    for (StorageLane owner : logManager.storageLanes()) {
      owner.lane().execute(() -> owner.all().forEach(one -> one.partition().expireReplicas()));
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
    for (StorageLane owner : logManager.storageLanes()) {
      owner.lane().executeUnlent(() -> owner.runDeletions(owner.lane().clock().wallClockMs()));
    }
  }

  /** Fsyncs closed segments on the flush lanes, so that appends do not wait for it. */
  private void forceClosedSegments() {
    for (StorageLane owner : logManager.storageLanes()) {
      owner
          .lane()
          .execute(
              () -> {
                for (StorageLane.Hosted one : owner.all()) {
                  one.partition()
                      .onUpkeep(
                          log -> {
                            FlushTask task = log.pendingFlush();
                            if (task != null) {
                              forces
                                  .getOrDefault(one.directory(), lane)
                                  .execute(() -> force(one.partition(), log, task));
                            }
                          });
                }
              });
    }
  }

  /** Writes recovery marks, which bound how much is scanned after a process crash. */
  private void markLogs() {
    for (StorageLane owner : logManager.storageLanes()) {
      owner.lane().execute(() -> markSome(owner.lane(), List.copyOf(owner.all()).iterator()));
    }
  }

  /**
   * Writes a few recovery marks at a time, because thousands may be due after startup and appends
   * must not wait for them.
   */
  private static void markSome(Lane lane, Iterator<StorageLane.Hosted> all) {
    int[] marked = {0};
    while (marked[0] < MARKS_AT_ONCE && all.hasNext()) {
      all.next()
          .partition()
          .onUpkeep(
              log -> {
                if (!log.isClosed() && log.mark(MOST_UNMARKED_BYTES)) {
                  // a closed log was deleted meanwhile
                  marked[0]++;
                }
              });
    }
    if (all.hasNext()) {
      // Use a delay, because staged appends are committed only when the lane's queue is empty.
      lane.schedule(1, () -> markSome(lane, all));
    }
  }

  /** Writes a directory's cleaner offset checkpoint. Thread-safe. */
  public void onCleaned(LogDirectory directory) {
    checkpoints.writeCleaned(directory);
  }

  /**
   * Runs a flush task on the calling thread and reports the result on the partition's lane.
   *
   * @param from the log that created the task; the result is ignored if a move has since replaced
   *     that log
   */
  static void force(Partition partition, PartitionLog from, FlushTask task) {
    StorageException[] failed = new StorageException[1];
    try {
      task.run();
    } catch (StorageException diskFailed) {
      failed[0] = diskFailed;
    }
    partition
        .lane()
        .execute(
            () ->
                partition.onUpkeep(
                    log -> {
                      if (log != from) {
                        return;
                      }
                      log.onFlushed(task);
                      if (failed[0] != null && !log.isClosed()) {
                        // a closed log was deleted meanwhile
                        throw failed[0];
                      }
                      if (!task.isDone()) {
                        // A segment file is missing and may have been deleted externally.
                        partition.repairSoon();
                      }
                    }));
  }
}
