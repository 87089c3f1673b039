package io.castellan.server.kafka.coordinator;

import io.castellan.server.derived.CheckpointKeyValueStore;
import io.castellan.server.derived.CheckpointKeyValueStoreFactory;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores checkpoints that speed up loading the coordinators of an internal topic. A checkpoint
 * holds the latest value of every key in a partition. The partitions in one log directory share one
 * file there, which is created when a log first holds far more records than keys.
 *
 * <p>After any failure, the file is deleted and a warning is logged. Coordinators then load from
 * their logs until the next restart.
 *
 * <p>A single executor writes the checkpoints, and loading never waits for it. If a checkpoint is
 * being rewritten, the coordinator loads from the log instead.
 */
public final class CoordinatorStateCheckpointStore implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(CoordinatorStateCheckpointStore.class);

  /**
   * The number of appended records after which the coordinator checks again whether to update a
   * partition's checkpoint. Each such interval is called a round.
   */
  static final int RECORDS_PER_ROUND = 100_000;

  /**
   * A checkpoint is worthwhile only if it lets the coordinator skip at least this many log records
   * when it loads. Opening the checkpoint file takes about as long as replaying that many records.
   */
  private static final int MIN_RECORDS_SAVED = 500_000;

  /**
   * The maximum heap used to build a checkpoint, so that enough memory remains for the coordinator.
   * A partition with more live data gets no new checkpoint and is loaded from its log.
   */
  private static final long MAX_BYTES =
      Math.min(64 * 1024 * 1024, Runtime.getRuntime().maxMemory() / 16);

  /**
   * If building a partition's checkpoint exceeds the heap limit, this many of its next periodic
   * checkpoint updates are skipped.
   */
  private static final int OVERSIZED_SKIP_ROUNDS = 100;

  private final String topic;
  private final Path file;
  private final CoordinatorLog shardLog;
  private final Executor writer;
  private final long minRecordsSaved;

  /**
   * Holds the checkpoint file's key-value store once the file is open. This map has at most one
   * entry. It is a concurrent map because several threads may try to open the file at once.
   */
  private final Map<Path, CheckpointKeyValueStore> openStore = new ConcurrentHashMap<>();

  /**
   * The partitions whose checkpoint was found not to match the log and must still be invalidated.
   */
  private final Set<Integer> stalePartitions = ConcurrentHashMap.newKeySet();

  /**
   * The number of upcoming periodic checkpoint updates to skip, by partition. Owned by the writer
   * thread.
   */
  private final Map<Integer, Integer> roundsToSkip = new HashMap<>();

  private volatile boolean closed;

  /**
   * Creates the store for the coordinator checkpoints of one internal topic.
   *
   * @param file the checkpoint file, which need not exist
   * @param writer a single-threaded executor for checkpoint writes, which block on disk I/O
   */
  public CoordinatorStateCheckpointStore(
      String topic, Path file, CoordinatorLog shardLog, Executor writer) {
    this(topic, file, shardLog, writer, MIN_RECORDS_SAVED);
  }

  CoordinatorStateCheckpointStore(
      String topic, Path file, CoordinatorLog shardLog, Executor writer, long minRecordsSaved) {
    this.topic = topic;
    this.file = file;
    this.shardLog = shardLog;
    this.writer = writer;
    this.minRecordsSaved = minRecordsSaved;
  }

  /**
   * Returns a store that keeps no checkpoints. Used for an internal topic whose records are
   * incremental updates, so that the latest record of each key is not enough to rebuild the state.
   */
  public static CoordinatorStateCheckpointStore none(String topic, CoordinatorLog shardLog) {
    CoordinatorStateCheckpointStore none =
        new CoordinatorStateCheckpointStore(topic, Path.of(""), shardLog, Runnable::run);
    none.stop();
    return none;
  }

  /**
   * Replays a partition's checkpoint into the sink, provided that the checkpoint matches the log.
   * Thread-safe.
   *
   * @return the offset from which to read the log; 0 if nothing was replayed; -1 if the replay
   *     failed partway and the sink must be discarded
   */
  long restore(int partition, CoordinatorRecordReplayListener sink) {
    if (closed || stalePartitions.contains(partition) || !fileExists()) {
      return 0;
    }
    try {
      CoordinatorCheckpoint checkpoint = checkpointFor(partition);
      long offset = checkpoint.restore(sink);
      if (offset == 0 && checkpoint.exists()) {
        discard(partition);
      }
      return offset;
    } catch (RuntimeException | LinkageError | AssertionError | OutOfMemoryError e) {
      // Catch Errors too. MapDB throws an Error when it is used after being closed, and a corrupt
      // file can cause an OutOfMemoryError.
      disableAfterFailure(e);
      return -1;
    }
  }

  /** Discards a partition's checkpoint, if it has one. Thread-safe. */
  void discard(int partition) {
    if (!closed && stalePartitions.add(partition)) {
      writer.execute(() -> invalidateIfStale(partition));
    }
  }

  private void invalidateIfStale(int partition) {
    if (closed || !stalePartitions.contains(partition)) {
      return;
    }
    try {
      if (fileExists()) {
        checkpointFor(partition).invalidate();
      }
      stalePartitions.remove(partition);
    } catch (RuntimeException | LinkageError | AssertionError | OutOfMemoryError e) {
      disableAfterFailure(e);
    }
  }

  /**
   * Schedules a checkpoint update, unless updates of this partition are currently being skipped.
   * Called each time its log has grown by {@link #RECORDS_PER_ROUND} records. Thread-safe.
   */
  void onRound(int partition) {
    if (!closed) {
      writer.execute(
          () -> {
            int skipRounds = roundsToSkip.getOrDefault(partition, 0);
            if (skipRounds > 0) {
              roundsToSkip.put(partition, skipRounds - 1);
            } else {
              update(partition);
            }
          });
    }
  }

  /** Brings a partition's checkpoint up to date. Runs on the writer thread. */
  void update(int partition) {
    invalidateIfStale(partition);
    if (closed) {
      return;
    }
    long startNanos = System.nanoTime();
    try {
      LatestCoordinatorRecordsByKey latest =
          new LatestCoordinatorRecordsByKey(MAX_BYTES, () -> closed);
      long from = fileExists() ? restoreOrInvalidate(checkpointFor(partition), latest) : 0;
      LatestCoordinatorRecordsByKey.ReadProgress progress =
          latest.readLog(shardLog, partition, from);
      if (from > 0 && progress.hasOffsetGap()) {
        checkpointFor(partition).invalidate();
        from = 0;
        latest = new LatestCoordinatorRecordsByKey(MAX_BYTES, () -> closed);
        progress = latest.readLog(shardLog, partition, from);
      }
      long savingsShortfall =
          from > 0 ? 0 : minRecordsSaved - (progress.recordCount() - latest.count());
      if (savingsShortfall <= 0 && progress.offset() > from) {
        checkpointFor(partition).write(latest, progress.offset());
      }
      // A checkpoint update rewrites all keys. Delay the next update until the number of new
      // records is large compared with the number of keys.
      roundsToSkip.put(
          partition, (int) (Math.max(savingsShortfall, 2L * latest.count()) / RECORDS_PER_ROUND));
      log.debug(
          "Coordinator checkpoint update finished topic={} partition={} fromOffset={} toOffset={}"
              + " written={} records={} ms={}",
          topic,
          partition,
          from,
          progress.offset(),
          savingsShortfall <= 0,
          latest.count(),
          (System.nanoTime() - startNanos) / 1_000_000);
    } catch (CancellationException e) {
      roundsToSkip.put(partition, OVERSIZED_SKIP_ROUNDS);
      log.debug(
          "Coordinator checkpoint update was cancelled topic={} partition={}: {}",
          topic,
          partition,
          e.getMessage());
    } catch (RuntimeException | LinkageError | AssertionError | OutOfMemoryError e) {
      disableAfterFailure(e);
    }
  }

  private static long restoreOrInvalidate(
      CoordinatorCheckpoint checkpoint, LatestCoordinatorRecordsByKey latest) {
    long from = checkpoint.restore(latest);
    if (from == CoordinatorCheckpoint.TORN) {
      // A block of the checkpoint is missing. A concurrent rewrite cannot be the cause, because
      // only this thread writes checkpoints, so the file is corrupt.
      throw new IllegalStateException("A block of the coordinator checkpoint is missing");
    }
    if (from == 0) {
      checkpoint.invalidate();
    }
    return from;
  }

  /**
   * Returns whether the checkpoint file exists. Callers check this before opening the checkpoint
   * store, to avoid loading the store's many classes needlessly.
   */
  private boolean fileExists() {
    return !openStore.isEmpty() || CheckpointKeyValueStoreFactory.exists(file);
  }

  private CoordinatorCheckpoint checkpointFor(int partition) {
    CheckpointKeyValueStore store =
        openStore.computeIfAbsent(
            file,
            path -> {
              if (closed) {
                throw new IllegalStateException("The coordinator checkpoint store is closed");
              }
              return CheckpointKeyValueStoreFactory.open(path);
            });
    return new CoordinatorCheckpoint(topic, partition, shardLog, store);
  }

  /**
   * Cancels any running checkpoint update. Call it before shutting down the writer. Thread-safe.
   */
  public void stop() {
    closed = true;
  }

  private void disableAfterFailure(Throwable e) {
    if (closed) {
      // Ignore a failure during shutdown. The interrupted checkpoint update is repeated after the
      // next start.
      return;
    }
    log.warn(
        "Deleting the unusable file {}, which only caches coordinator state. No data is lost; until the broker restarts, coordinators load their state by reading all of topic {}",
        file,
        topic,
        e);
    close();
    try {
      // Delete the unusable checkpoint file, so that the broker does not hit the same failure after
      // a restart.
      CheckpointKeyValueStoreFactory.delete(file);
    } catch (UncheckedIOException deleteFailure) {
      log.warn(
          "Failed to delete the coordinator checkpoint file {}; it is safe to delete manually",
          file,
          deleteFailure);
    }
  }

  @Override
  public void close() {
    closed = true;
    CheckpointKeyValueStore store = openStore.remove(file);
    if (store != null) {
      try {
        store.close();
      } catch (RuntimeException e) {
        log.warn(
            "Failed to close the file that caches coordinator state for fast restarts; no data is lost file={}",
            file,
            e);
      }
    }
  }
}
