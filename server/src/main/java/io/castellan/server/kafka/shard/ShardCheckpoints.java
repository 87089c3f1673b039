package io.castellan.server.kafka.shard;

import io.castellan.server.derived.DerivedStore;
import io.castellan.server.derived.DerivedStores;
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
 * The checkpoints of an internal topic's partitions, stored in one file in the data directory. The
 * file is created when a log first holds far more records than keys. On any failure it is deleted
 * with a warning, and coordinators load from their logs until the next restart.
 *
 * <p>A single executor writes checkpoints, so loading a coordinator never waits for a write. A load
 * that meets a checkpoint being rewritten falls back to the log.
 */
public final class ShardCheckpoints implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ShardCheckpoints.class);

  /** The number of appended records after which a checkpoint update is considered. */
  static final int RECORDS_PER_ROUND = 100_000;

  /**
   * Opening the file takes about as long as replaying this many records, so a checkpoint that saves
   * fewer would slow startup.
   */
  private static final int MIN_SPARED = 500_000;

  /**
   * The heap limit for building a checkpoint. A partition with more live data is loaded from its
   * log, because the coordinator needs the memory.
   */
  private static final long MAX_BYTES =
      Math.min(64 * 1024 * 1024, Runtime.getRuntime().maxMemory() / 16);

  /** The number of rounds for which a partition is skipped after it exceeded the heap limit. */
  private static final int LONG_PAUSE = 100;

  private final String topic;
  private final Path file;
  private final ShardLog shardLog;
  private final Executor writer;
  private final long minSpared;

  /**
   * Holds the open store, if any. A concurrent map, because several threads may open it at once.
   */
  private final Map<Path, DerivedStore> open = new ConcurrentHashMap<>();

  /** The partitions whose checkpoint does not match the log and is not yet invalidated. */
  private final Set<Integer> refused = ConcurrentHashMap.newKeySet();

  /** The number of rounds that each partition still skips. Owned by the writer. */
  private final Map<Integer, Integer> pauses = new HashMap<>();

  private volatile boolean closed;

  /**
   * Creates a store.
   *
   * @param file the checkpoint file, which need not exist
   * @param writer a single-threaded executor for checkpoint writes, which block on disk I/O
   */
  public ShardCheckpoints(String topic, Path file, ShardLog shardLog, Executor writer) {
    this(topic, file, shardLog, writer, MIN_SPARED);
  }

  ShardCheckpoints(String topic, Path file, ShardLog shardLog, Executor writer, long minSpared) {
    this.topic = topic;
    this.file = file;
    this.shardLog = shardLog;
    this.writer = writer;
    this.minSpared = minSpared;
  }

  /**
   * Returns a store that keeps no checkpoints. Used for a topic with delta records, where the
   * latest value of each key is not enough to rebuild the state.
   */
  public static ShardCheckpoints none(String topic, ShardLog shardLog) {
    ShardCheckpoints none = new ShardCheckpoints(topic, Path.of(""), shardLog, Runnable::run);
    none.stop();
    return none;
  }

  /**
   * Replays a partition's checkpoint into the sink if it matches the log. Thread-safe.
   *
   * @return the offset from which to read the log; 0 if nothing was replayed; -1 if the replay
   *     failed partway and the sink must be discarded
   */
  long restore(int partition, RecordSink sink) {
    if (closed || refused.contains(partition) || !isThere()) {
      return 0;
    }
    try {
      ShardCheckpoint checkpoint = of(partition);
      long offset = checkpoint.restore(sink);
      if (offset == 0 && checkpoint.exists()) {
        refused.add(partition);
        writer.execute(() -> forgetRefused(partition));
      }
      return offset;
    } catch (RuntimeException | LinkageError | AssertionError | OutOfMemoryError e) {
      // MapDB throws an Error when it is closed, and may read any value in a corrupt file as an
      // array length.
      giveUp(e);
      return -1;
    }
  }

  private void forgetRefused(int partition) {
    if (closed || !refused.contains(partition)) {
      return;
    }
    try {
      of(partition).forget();
      refused.remove(partition);
    } catch (RuntimeException | LinkageError | AssertionError | OutOfMemoryError e) {
      giveUp(e);
    }
  }

  /** Called when a log has grown by {@link #RECORDS_PER_ROUND} records. Thread-safe. */
  void onRound(int partition) {
    if (!closed) {
      writer.execute(
          () -> {
            int pause = pauses.getOrDefault(partition, 0);
            if (pause > 0) {
              pauses.put(partition, pause - 1);
            } else {
              advance(partition);
            }
          });
    }
  }

  /** Brings a partition's checkpoint up to date. Runs on the writer. */
  void advance(int partition) {
    forgetRefused(partition);
    if (closed) {
      return;
    }
    long startNanos = System.nanoTime();
    try {
      LastRecords last = new LastRecords(MAX_BYTES, () -> closed);
      long from = isThere() ? restoreOrForget(of(partition), last) : 0;
      LastRecords.Reach reach = last.follow(shardLog, partition, from);
      long missing = from > 0 ? 0 : minSpared - (reach.recordCount() - last.count());
      if (missing <= 0 && reach.offset() > from) {
        of(partition).write(last, reach.offset());
      }
      // Each update rewrites all keys, so skip rounds to keep its cost small relative to the
      // appends.
      pauses.put(partition, (int) (Math.max(missing, 2L * last.count()) / RECORDS_PER_ROUND));
      log.debug(
          "Coordinator checkpoint update finished topic={} partition={} fromOffset={} toOffset={}"
              + " written={} records={} ms={}",
          topic,
          partition,
          from,
          reach.offset(),
          missing <= 0,
          last.count(),
          (System.nanoTime() - startNanos) / 1_000_000);
    } catch (CancellationException e) {
      pauses.put(partition, LONG_PAUSE);
      log.debug(
          "Coordinator checkpoint update was cancelled topic={} partition={}: {}",
          topic,
          partition,
          e.getMessage());
    } catch (RuntimeException | LinkageError | AssertionError | OutOfMemoryError e) {
      giveUp(e);
    }
  }

  private static long restoreOrForget(ShardCheckpoint checkpoint, LastRecords last) {
    long from = checkpoint.restore(last);
    if (from == ShardCheckpoint.TORN) {
      // only this thread writes checkpoints, so the file is corrupt
      throw new IllegalStateException("A block of the coordinator checkpoint is missing");
    }
    if (from == 0) {
      checkpoint.forget();
    }
    return from;
  }

  /**
   * Returns whether the checkpoint file exists. Checked first, because opening the store loads many
   * classes.
   */
  private boolean isThere() {
    return !open.isEmpty() || DerivedStores.exists(file);
  }

  private ShardCheckpoint of(int partition) {
    DerivedStore store =
        open.computeIfAbsent(
            file,
            same -> {
              if (closed) {
                throw new IllegalStateException("The coordinator checkpoint store is closed");
              }
              return DerivedStores.open(same);
            });
    return new ShardCheckpoint(topic, partition, shardLog, store);
  }

  /**
   * Cancels any running checkpoint update. Call it before shutting down the writer. Thread-safe.
   */
  public void stop() {
    closed = true;
  }

  private void giveUp(Throwable e) {
    if (closed) {
      return; // an interrupted update is repeated after the next start
    }
    log.warn(
        "Deleting the unusable coordinator checkpoint file {}. Coordinators of {} load from their"
            + " logs until the next restart",
        file,
        topic,
        e);
    close();
    try {
      DerivedStores.delete(file); // otherwise the next start would fail on it too
    } catch (UncheckedIOException notDeleted) {
      log.warn(
          "Failed to delete the coordinator checkpoint file {}; it is safe to delete manually",
          file,
          notDeleted);
    }
  }

  @Override
  public void close() {
    closed = true;
    DerivedStore store = open.remove(file);
    if (store != null) {
      try {
        store.close();
      } catch (RuntimeException e) {
        log.warn("Failed to close the coordinator checkpoint file {}", file, e);
      }
    }
  }
}
