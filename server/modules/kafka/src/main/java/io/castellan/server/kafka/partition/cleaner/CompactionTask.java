package io.castellan.server.kafka.partition.cleaner;

import io.castellan.server.kafka.log.CompactedSegmentSwap;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.SegmentFlushTask;
import io.castellan.server.kafka.log.cleaner.LogCleanerBuffers;
import io.castellan.server.kafka.log.cleaner.LogCleaningAbortedException;
import io.castellan.server.kafka.log.cleaner.LogCompactionPass;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.producer.ProducerLastOffsetAndEpoch;
import io.castellan.server.kafka.partition.LogMaintenanceScheduler;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.partition.Partition;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the compaction of one log across two lanes: a cleaner lane compacts a group of segments,
 * the log's lane swaps the result in, and this repeats until no group is left. Owned by the cleaner
 * lane.
 */
public final class CompactionTask {
  private static final Logger log = LoggerFactory.getLogger(CompactionTask.class);

  /**
   * The result of a compaction task.
   *
   * @param directory the log's directory if the compaction completed, otherwise null
   * @param failure the error that makes the log uncleanable, or null
   * @param durationMs how long a completed compaction took
   * @param retainedRatio the size of the rewritten segments after a completed compaction, relative
   *     to before
   */
  public record Outcome(
      @Nullable LogDirectory directory,
      @Nullable RuntimeException failure,
      long durationMs,
      double retainedRatio) {
    public static final Outcome ABORTED = new Outcome(null, null, 0, 0);
  }

  private final Lane lane;
  private final LogCleanerManager.LogToClean logToClean;
  private final Partition partition;

  /**
   * The log being compacted. The partition gets a different log if it moves to another log
   * directory.
   */
  private final PartitionLog source;

  private final LogCleanerBuffers resources;
  private final LogManager logManager;
  private final Consumer<Outcome> onFinished;
  private @Nullable LogCompactionPass compaction;

  /**
   * The progress of swapping a newly compacted segment into the log in place of the original
   * segments. The log's lane updates this field while the cleaner lane waits for the swap.
   */
  private SwapState swapState = SwapState.NOT_STARTED;

  private long bytesBefore;
  private long bytesAfter;
  private long startedMs;

  /**
   * Creates a task that compacts one log.
   *
   * @param onFinished called with the result, on any lane
   */
  public CompactionTask(
      Lane lane,
      LogCleanerManager.LogToClean logToClean,
      LogCleanerBuffers resources,
      LogManager logManager,
      Consumer<Outcome> onFinished) {
    this.lane = lane;
    this.logToClean = logToClean;
    this.partition = logToClean.partition();
    this.source = partition.log();
    this.resources = resources;
    this.logManager = logManager;
    this.onFinished = onFinished;
  }

  public void start() {
    lane.assertOwner();
    startedMs = lane.clock().monotonicMs();
    runOnLogLane(PartitionLog::pendingFlush, this::flush);
  }

  /**
   * Flushes the closed segments so that the recovery point can advance past the offsets that will
   * be compacted. This must happen before compaction, which leaves offset gaps. Log recovery would
   * mistake a gap above the checkpointed recovery point for data lost in a power failure.
   */
  private void flush(@Nullable SegmentFlushTask task) {
    if (task != null) {
      LogMaintenanceScheduler.flush(partition, source, task);
    }
    runOnLogLane(PartitionLog::recoveryPoint, this::checkpoint);
  }

  private void checkpoint(@Nullable Long recoveryPoint) {
    LogDirectory directory = logManager.directoryOf(partition);
    if (directory == null
        || recoveryPoint == null
        || recoveryPoint < logToClean.range().firstUncleanableOffset()) {
      finish(Outcome.ABORTED);
    } else {
      logManager.refreshCheckpoints(
          directory,
          () -> lane.execute(this::compact),
          () -> lane.execute(() -> finish(Outcome.ABORTED)));
    }
  }

  private void compact() {
    runStep(() -> {
      LogCompactionPass started =
          LogCompactionPass.begin(
              source,
              partition.config(),
              logToClean.range(),
              resources,
              lane.clock().wallClockMs());
      compaction = started;
      runOnLogLane(PartitionLog::lastRecords, producers -> cleanNext(started, producers));
    });
  }

  private void cleanNext(
      LogCompactionPass running, @Nullable Map<Long, ProducerLastOffsetAndEpoch> producers) {
    if (producers == null) {
      finish(Outcome.ABORTED);
      return;
    }
    runStep(() -> {
      if (!running.hasNext()) {
        runOnLogLane(
            partitionLog -> partitionLog.onCleaned(running),
            clean -> onCleanerOffsetUpdated(Boolean.TRUE.equals(clean)));
        return;
      }
      CompactedSegmentSwap cleaned = running.cleanNext(producers);
      swapState = SwapState.NOT_STARTED;
      runOnLogLane(
          partitionLog -> replace(partitionLog, cleaned),
          next -> onReplaced(running, cleaned, next));
    });
  }

  /**
   * Replaces a group of segments with their compacted segment. Runs on the log's lane.
   *
   * @return the last record of each producer; null if nothing was replaced, which happens when the
   *     log has changed or is being moved to another directory
   */
  private @Nullable Map<Long, ProducerLastOffsetAndEpoch> replace(
      PartitionLog partitionLog, CompactedSegmentSwap cleaned) {
    swapState = SwapState.STARTED;
    if (partition.isMoving()
        || !partitionLog.replaceSegments(cleaned, partition.lane().clock().wallClockMs())) {
      swapState = SwapState.REJECTED;
      return null;
    }
    return partitionLog.lastRecords();
  }

  private void onReplaced(
      LogCompactionPass running,
      CompactedSegmentSwap cleaned,
      @Nullable Map<Long, ProducerLastOffsetAndEpoch> producers) {
    runStep(() -> {
      if (producers == null && swapState == SwapState.STARTED) {
        // Replacing the original segments failed midway, so the compacted segment may be the
        // only copy of their records. Keep it; the next startup completes the replacement.
        throw new LogCleaningAbortedException();
      } else if (producers == null) {
        cleaned.discard();
      } else {
        bytesBefore += cleaned.sourceBytes();
        bytesAfter += cleaned.bytes();
        // Fsync the log's directory on the cleaner lane, so that appends do not wait for the
        // fsync.
        DurableFileOps.fsyncDirectory(source.directory());
      }
      cleanNext(running, producers);
    });
  }

  private void onCleanerOffsetUpdated(boolean updated) {
    if (!updated) {
      finish(Outcome.ABORTED);
      return;
    }
    long durationMs = lane.clock().monotonicMs() - startedMs;
    log.info(
        "Compacted log partition={} firstDirtyOffset={} bytesBefore={} bytesAfter={} ms={}",
        partition.topicPartition(),
        logToClean.range().firstDirtyOffset(),
        bytesBefore,
        bytesAfter,
        durationMs);
    finish(
        new Outcome(
            logManager.directoryOf(partition),
            null,
            durationMs,
            (double) bytesAfter / Math.max(1, bytesBefore)));
  }

  /**
   * Runs {@code work} on the log's lane, then passes its result to {@code callback} on the cleaner
   * lane. The result is null if the work failed or was skipped.
   */
  private <T> void runOnLogLane(
      Function<PartitionLog, @Nullable T> work, Consumer<@Nullable T> callback) {
    partition
        .executor()
        .execute(() -> {
          Holder<T> result = new Holder<>();
          partition.runMaintenance(partitionLog -> result.value = work.apply(partitionLog));
          lane.execute(() -> callback.accept(result.value));
        });
  }

  /**
   * The progress of swapping a newly compacted segment into the log in place of the original
   * segments.
   */
  private enum SwapState {
    NOT_STARTED,
    REJECTED,
    STARTED
  }

  private static final class Holder<T> {
    @Nullable T value;
  }

  private void runStep(Runnable step) {
    try {
      step.run();
    } catch (LogCleaningAbortedException e) {
      finish(Outcome.ABORTED);
    } catch (RuntimeException e) {
      if (partition.log() != source) {
        // The log moved to another directory and its old files were deleted, so this failure does
        // not indicate a problem with the new log.
        log.debug(
            "Aborted compaction because the log moved to another directory partition={}",
            partition.topicPartition(),
            e);
        finish(Outcome.ABORTED);
        return;
      }
      LogDirectory directory = logManager.directoryOf(partition);
      if (e instanceof StorageException storageError
          && e.getCause() instanceof IOException
          && directory != null
          && !partition.log().isClosed()) {
        // An I/O error counts as a disk failure only if the log is still open. If the log is
        // closed, it was deleted, and perhaps recreated, during the compaction.
        if (storageError.isFull()) {
          log.warn(
              "Compaction postponed for lack of disk space or file descriptors partition={}"
                  + " reason={}",
              partition.topicPartition(),
              storageError);
        } else {
          logManager.onDiskFailure(directory, storageError);
        }
        finish(Outcome.ABORTED);
      } else {
        // The failed compaction leaves the log unchanged, because its output never replaced the
        // original segments.
        log.debug("Compaction failed partition={}", partition.topicPartition(), e);
        finish(new Outcome(null, e, 0, 0));
      }
    }
  }

  private void finish(Outcome outcome) {
    LogCompactionPass running = compaction;
    compaction = null;
    if (running != null) {
      running.close();
    }
    onFinished.accept(outcome);
  }
}
