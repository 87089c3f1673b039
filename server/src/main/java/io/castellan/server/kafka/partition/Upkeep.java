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
 * What the logs need now and then: retention, forcing closed segments to disk, checkpoints,
 * forgetting idle producers, deleting files whose time has come. Owned by a lane of its own, on
 * which it may wait for disks; what touches a log runs on that log's storage lane.
 */
public final class Upkeep {

  /**
   * How often what is done.
   *
   * @param initialDelayMs before the first retention check
   * @param retentionCheckMs {@code log.retention.check.interval.ms}
   * @param flushCheckMs {@code log.flush.scheduler.interval.ms}; how often {@code flush.ms} is
   *     looked at
   * @param highWatermarkCheckpointMs {@code replica.high.watermark.checkpoint.interval.ms}
   * @param offsetCheckpointMs how often recovery points and log starts are written
   * @param producerExpirationCheckMs how often idle producers are looked for
   * @param isrCheckMs how often replicas are looked for that do not keep up
   */
  public record Settings(
      long initialDelayMs,
      long retentionCheckMs,
      long flushCheckMs,
      long highWatermarkCheckpointMs,
      long offsetCheckpointMs,
      long producerExpirationCheckMs,
      long isrCheckMs) {}

  /** What a recovery reads of each log after a kill, beside some seconds' records. */
  private static final int MOST_UNMARKED_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

  /** How many logs are marked before others have their turn on the lane: some milliseconds. */
  private static final int MARKS_AT_ONCE = 10;

  /** How soon a deleted active segment is restored. A kill before that loses what it holds. */
  private static final long FILE_CHECK_MS = 1000;

  /** How many files of a lane are looked at that often; the others with the checkpoints. */
  private static final int FILES_PER_CHECK = 256;

  /** Until a verification has ended, the log's recovery point cannot advance. */
  private static final long VERIFY_RETRY_MS = 30_000;

  private final Settings settings;
  private final LongSupplier producerExpirationMs;
  private final Partitions partitions;
  private final Lane lane;
  private final Checkpoints checkpoints;

  /** Where the closed segments of each log directory are forced. */
  private final Map<LogDirectory, Lane> forces = new HashMap<>();

  /**
   * @param producerExpirationMs {@code producer.id.expiration.ms} as it is now; any thread
   * @param lane the owner, which may be made to wait by disks, but for no longer than a checkpoint
   *     takes: followers that have cut their logs wait for it, and the controller
   * @param forces wait for whole segments, each for another directory's as far as there are enough
   */
  public Upkeep(
      Settings settings,
      LongSupplier producerExpirationMs,
      Partitions partitions,
      Lane lane,
      LaneGroup forces) {
    this.settings = settings;
    this.producerExpirationMs = producerExpirationMs;
    this.partitions = partitions;
    this.lane = lane;
    for (LogDirectory directory : partitions.directories().online()) {
      this.forces.put(directory, forces.of(this.forces.size()));
    }
    this.checkpoints = new Checkpoints(partitions, lane);
    partitions.checkpointBy(checkpoints);
  }

  /** Begin. Before the lane is started, or from anywhere. */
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
          for (StorageLane owner : partitions.storageLanes()) {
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
      return; // never, as the scheduler of flush.ms is by default
    }
    lane.schedule(
        firstMs,
        () -> {
          work.run();
          repeat(everyMs, everyMs, work);
        });
  }

  private void forEachLog(BiConsumer<PartitionLog, Long> work) {
    for (StorageLane owner : partitions.storageLanes()) {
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
    for (StorageLane owner : partitions.storageLanes()) {
      owner.lane().executeUnlent(() -> owner.all().forEach(one -> applyRetention(one.partition())));
    }
  }

  /** Skips a log whose topic config is unknown: the broker's default retention may be shorter. */
  static void applyRetention(Partition partition) {
    // Separately: a repair may fail for lack of the disk space that retention frees.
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
                    "No controller has assigned this log to the broker, so it is not served and retention does not apply. If its topic no longer exists, as after ZooKeeper lost its data, stop the broker and delete the directory",
                    partition.topicPartition(),
                    "directory={} bytes={}",
                    log.directory(),
                    log.view().sizeInBytes());
          }
        });
  }

  private void checkAppendedFiles(int most) {
    for (StorageLane owner : partitions.storageLanes()) {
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
   * Verifies the logs of a lane that were recovered from a mark, one after the other. On that lane.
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

  /** In steps, between which the flush lane does its other work. */
  private void verify(StorageLane.Hosted one, Runnable next) {
    Partition partition = one.partition();
    Verification pending = partition.log().pendingVerification();
    if (pending == null
        || pending.isDamaged()
        || partition.log().isClosed()
        || partition.isOffline()) {
      next.run(); // damage has been reported to the log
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
                    "Cannot verify unflushed batches in the background; they are verified when read partition={} reason={}",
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
    for (StorageLane owner : partitions.storageLanes()) {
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
    for (StorageLane owner : partitions.storageLanes()) {
      owner.lane().executeUnlent(() -> owner.runDeletions(owner.lane().clock().wallClockMs()));
    }
  }

  /** Closed segments are forced here, so that no append waits for the disk behind them. */
  private void forceClosedSegments() {
    for (StorageLane owner : partitions.storageLanes()) {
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

  /** What a recovery after a kill has to read is kept small. */
  private void markLogs() {
    for (StorageLane owner : partitions.storageLanes()) {
      owner.lane().execute(() -> markSome(owner.lane(), List.copyOf(owner.all()).iterator()));
    }
  }

  /** After a start thousands may lack a mark, for which nobody is to wait. */
  private static void markSome(Lane lane, Iterator<StorageLane.Hosted> all) {
    int[] marked = {0};
    while (marked[0] < MARKS_AT_ONCE && all.hasNext()) {
      all.next()
          .partition()
          .onUpkeep(
              log -> {
                if (!log.isClosed() && log.mark(MOST_UNMARKED_BYTES)) { // else: deleted meanwhile
                  marked[0]++;
                }
              });
    }
    if (all.hasNext()) {
      // Not at once: appends are written and answered when the queue is empty.
      lane.schedule(1, () -> markSome(lane, all));
    }
  }

  /** Write down how far the logs of a directory are compacted. Any thread. */
  public void onCleaned(LogDirectory directory) {
    checkpoints.writeCleaned(directory);
  }

  /**
   * Force what a log has handed out, and tell it.
   *
   * @param from the log; another one that has taken its place meanwhile, in another directory, has
   *     nothing to do with the task and none of its failures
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
                      if (failed[0] != null && !log.isClosed()) { // else: deleted meanwhile
                        throw failed[0];
                      }
                      if (!task.isDone()) {
                        // A segment is gone, perhaps deleted by someone other than the log.
                        partition.repairSoon();
                      }
                    }));
  }
}
