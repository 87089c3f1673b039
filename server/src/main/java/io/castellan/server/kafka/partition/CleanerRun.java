package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.log.CleanedSegment;
import io.castellan.server.kafka.log.CleanerBench;
import io.castellan.server.kafka.log.Compaction;
import io.castellan.server.kafka.log.CompactionStoppedException;
import io.castellan.server.kafka.log.FlushTask;
import io.castellan.server.kafka.log.LastRecord;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.Directories;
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
final class CleanerRun {
  private static final Logger log = LoggerFactory.getLogger(CleanerRun.class);

  /**
   * The result of a compaction task.
   *
   * @param directory the log's directory if the compaction completed, otherwise null
   * @param failure the error that makes the log uncleanable, or null
   */
  record Outcome(@Nullable LogDirectory directory, @Nullable RuntimeException unreadable) {
    static final Outcome GIVEN_UP = new Outcome(null, null);
  }

  private final Lane lane;
  private final CleanerBoard.Pick pick;
  private final Partition partition;

  /**
   * The log being compacted. The partition gets a different log if it moves to another log
   * directory.
   */
  private final PartitionLog source;

  private final CleanerBench bench;
  private final LogManager logManager;
  private final Consumer<Outcome> whenEnded;
  private @Nullable Compaction compaction;

  /** Written on the log's lane while the cleaner lane waits for the swap. */
  private Swap swap = Swap.NOT_TRIED;

  private long bytesBefore;
  private long bytesAfter;
  private long startedMs;

  /**
   * Creates a task.
   *
   * @param onFinished called with the result, on any lane
   */
  CleanerRun(
      Lane lane,
      CleanerBoard.Pick pick,
      CleanerBench bench,
      LogManager logManager,
      Consumer<Outcome> whenEnded) {
    this.lane = lane;
    this.pick = pick;
    this.partition = pick.partition();
    this.source = partition.log();
    this.bench = bench;
    this.logManager = logManager;
    this.whenEnded = whenEnded;
  }

  void begin() {
    lane.assertOwner();
    startedMs = lane.clock().monotonicMs();
    onLog(PartitionLog::pendingFlush, this::force);
  }

  /**
   * Flushes the closed segments. The range to compact must lie below the checkpointed recovery
   * point, because recovery treats offset gaps above it as data lost in a power failure.
   */
  private void force(@Nullable FlushTask task) {
    if (task != null) {
      Upkeep.force(partition, source, task);
    }
    onLog(PartitionLog::recoveryPoint, this::checkpoint);
  }

  private void checkpoint(@Nullable Long recoveryPoint) {
    LogDirectory directory = logManager.directoryOf(partition);
    if (directory == null
        || recoveryPoint == null
        || recoveryPoint < pick.range().firstUncleanableOffset()) {
      end(Outcome.GIVEN_UP);
    } else {
      logManager.renewCheckpoints(
          directory,
          () -> lane.execute(this::compact),
          () -> lane.execute(() -> end(Outcome.GIVEN_UP)));
    }
  }

  private void compact() {
    attempt(
        () -> {
          Compaction begun =
              Compaction.begin(
                  source, partition.config(), pick.range(), bench, lane.clock().wallClockMs());
          compaction = begun;
          onLog(PartitionLog::lastRecords, producers -> cleanNext(begun, producers));
        });
  }

  private void cleanNext(Compaction running, @Nullable Map<Long, LastRecord> producers) {
    if (producers == null) {
      end(Outcome.GIVEN_UP);
      return;
    }
    attempt(
        () -> {
          if (!running.hasNext()) {
            onLog(
                partitionLog -> partitionLog.onCleaned(running),
                clean -> onClean(Boolean.TRUE.equals(clean)));
            return;
          }
          CleanedSegment cleaned = running.cleanNext(producers);
          swap = Swap.NOT_TRIED;
          onLog(
              partitionLog -> replace(partitionLog, cleaned),
              next -> onReplaced(running, cleaned, next));
        });
  }

  /**
   * Swaps a compacted group in, on the log's lane. Returns the producers' last records, or null if
   * the log has changed or is being moved.
   */
  private @Nullable Map<Long, LastRecord> replace(
      PartitionLog partitionLog, CleanedSegment cleaned) {
    swap = Swap.TRIED;
    if (partition.isMoving()
        || !partitionLog.replace(cleaned, partition.lane().clock().wallClockMs())) {
      swap = Swap.REFUSED;
      return null;
    }
    return partitionLog.lastRecords();
  }

  private void onReplaced(
      Compaction running, CleanedSegment cleaned, @Nullable Map<Long, LastRecord> producers) {
    attempt(
        () -> {
          if (producers == null && swap == Swap.TRIED) {
            // The swap failed midway, so the compacted segment may be the only copy. Keep it; the
            // next startup completes the swap.
            throw new CompactionStoppedException();
          } else if (producers == null) {
            cleaned.discard();
          } else {
            bytesBefore += cleaned.sourceBytes();
            bytesAfter += cleaned.bytes();
            // Fsync on the cleaner lane, so that appends do not wait for it.
            Directories.force(source.directory());
          }
          cleanNext(running, producers);
        });
  }

  private void onClean(boolean clean) {
    if (!clean) {
      end(Outcome.GIVEN_UP);
      return;
    }
    log.info(
        "Compacted log partition={} firstDirtyOffset={} bytesBefore={} bytesAfter={} ms={}",
        partition.topicPartition(),
        pick.range().firstDirtyOffset(),
        bytesBefore,
        bytesAfter,
        lane.clock().monotonicMs() - startedMs);
    end(new Outcome(logManager.directoryOf(partition), null));
  }

  /**
   * Runs work on the log's lane and continues on the cleaner lane with its result, which is null if
   * the work failed or was skipped.
   */
  private <T> void onLog(Function<PartitionLog, @Nullable T> work, Consumer<@Nullable T> then) {
    partition
        .lane()
        .execute(
            () -> {
              Holder<T> result = new Holder<>();
              partition.onUpkeep(partitionLog -> result.value = work.apply(partitionLog));
              lane.execute(() -> then.accept(result.value));
            });
  }

  /** The progress of the latest segment swap. */
  private enum Swap {
    NOT_TRIED,
    REFUSED,
    TRIED
  }

  private static final class Holder<T> {
    @Nullable T value;
  }

  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (CompactionStoppedException stopped) {
      end(Outcome.GIVEN_UP);
    } catch (RuntimeException failed) {
      if (partition.log() != source) {
        // The old log's files were removed by the move, so the failure says nothing about the new
        // log.
        log.debug(
            "Aborted compaction because the log moved to another directory partition={}",
            partition.topicPartition(),
            failed);
        end(Outcome.GIVEN_UP);
        return;
      }
      LogDirectory directory = logManager.directoryOf(partition);
      if (failed instanceof StorageException disk
          && failed.getCause() instanceof IOException
          && directory != null
          && !partition.log().isClosed()) {
        // a closed log was deleted, and perhaps recreated, meanwhile
        if (disk.isFull()) {
          log.warn(
              "Compaction postponed for lack of disk space or file descriptors partition={}"
                  + " reason={}",
              partition.topicPartition(),
              disk);
        } else {
          logManager.onDiskFailure(directory, disk);
        }
        end(Outcome.GIVEN_UP);
      } else {
        // The log is unchanged, because the partial output was never swapped in.
        log.debug("Compaction failed partition={}", partition.topicPartition(), failed);
        end(new Outcome(null, failed));
      }
    }
  }

  private void end(Outcome outcome) {
    Compaction running = compaction;
    compaction = null;
    if (running != null) {
      running.close();
    }
    whenEnded.accept(outcome);
  }
}
