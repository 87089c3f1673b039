package io.castellan.server.kafka.partition.move;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.partition.FutureLogPromotion;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirMove;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.LogManager;
import io.castellan.server.kafka.partition.Partition;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.Throttler;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves logs between {@code log.dirs} while they are being written and read (KIP-113). The source
 * log is copied to a future log in {@code <partition>.<unique>-future}. Copying runs on a lane of
 * the target directory, where concurrent moves take turns. Once the future log has caught up, a
 * {@link FutureLogPromotion} copies the last few records and swaps the logs.
 *
 * <p>After a crash, the move resumes from the existing future log when the partition is served
 * again. The swap renames two directories, and a crash between the renames leaves two identical
 * logs. {@link LogDirectories} keeps one of them at startup.
 *
 * <p>Thread-safe. The steps of a move run on the lane that owns its future log.
 */
public final class ReplicaAlterLogDirsManager implements ReplicaManager.Listener, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ReplicaAlterLogDirsManager.class);
  private static final long RETRY_MS = 1000;

  /**
   * The longest time that a throttled move between log directories sleeps before it checks the rate
   * limit again.
   */
  private static final long THROTTLE_RECHECK_MS = 1000;

  private final LogManager logManager;
  private final HostedPartitionRegistry registry;
  private final Function<LogDirectory, Lane> copyLanes;
  private final Clock clock;
  private final FutureLogCopier copier = new FutureLogCopier();

  /**
   * Limits the combined copy rate of all moves between log directories. Guarded by its own monitor.
   */
  private final Throttler throttler;

  private final ConcurrentHashMap<TopicPartition, LogDirMove> moves = new ConcurrentHashMap<>();

  /**
   * One future for each move whose log is being replaced by its future log. The future completes
   * when the partition is hosted by a storage lane again.
   */
  private final Map<LogDirMove, CompletableFuture<Void>> promotions = new ConcurrentHashMap<>();

  private volatile boolean stopped;

  /**
   * Creates a manager.
   *
   * @param copyLanes returns the lane that copies logs into a directory; it may block on that disk,
   *     and must be running before {@link #close}
   * @param bytesPerSecond a thread-safe supplier of {@code
   *     replica.alter.log.dirs.io.max.bytes.per.second}, the combined limit for all moves; {@link
   *     Long#MAX_VALUE} for none
   */
  public ReplicaAlterLogDirsManager(
      LogManager logManager,
      HostedPartitionRegistry registry,
      Function<LogDirectory, Lane> copyLanes,
      LongSupplier bytesPerSecond) {
    this.logManager = logManager;
    this.registry = registry;
    this.copyLanes = copyLanes;
    this.clock = logManager.clock();
    this.throttler =
        new Throttler(() -> (double) Math.max(0, bytesPerSecond.getAsLong()), clock::nanoTime);
  }

  /** Returns the replica moves between log directories that are in progress. Thread-safe. */
  public Collection<LogDirMove> moves() {
    return List.copyOf(moves.values());
  }

  /**
   * Starts moving a partition's log to a directory. Thread-safe.
   *
   * @param directory the path from the client request
   * @return {@code NONE} if the log is there or being moved there; {@code LOG_DIR_NOT_FOUND} if the
   *     path is not in {@code log.dirs}; {@code INVALID_TOPIC_EXCEPTION} if the topic name is too
   *     long for a future log; {@code KAFKA_STORAGE_ERROR} if either directory is offline; {@code
   *     INVALID_REPLICA_ASSIGNMENT} if the directory is cordoned; {@code REPLICA_NOT_AVAILABLE} if
   *     the partition is not hosted here, in which case it will be created in that directory if it
   *     is assigned later
   */
  public ErrorCode move(TopicPartition topicPartition, String directory) {
    LogDirectories directories = logManager.directories();
    Path path = directories.findConfiguredPath(directory);
    if (path == null) {
      return ErrorCode.LOG_DIR_NOT_FOUND;
    }
    LogDirectory target = directories.online(path);
    if (target == null) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    PartitionHandle handle = registry.find(topicPartition);
    LogDirMove existing = moves.get(topicPartition);
    boolean isThere = handle != null && handle.logDirectory().equals(path);
    boolean isOnItsWay = existing != null && existing.target() == target;
    // Naming the current directory cancels a move, which a cordon must not prevent.
    if (!isThere && !isOnItsWay && directories.cordoned().contains(path)) {
      return ErrorCode.INVALID_REPLICA_ASSIGNMENT;
    }
    if (handle == null) {
      directories.setPreferredDirectory(topicPartition, target);
      return ErrorCode.REPLICA_NOT_AVAILABLE;
    }
    Partition partition = handle.partition();
    if (partition.isOffline()) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    if (!LogDirectory.canMove(topicPartition)) {
      log.warn(
          "Cannot move the log to another directory because the topic name is too long partition={}",
          topicPartition);
      return ErrorCode.INVALID_TOPIC_EXCEPTION;
    }
    if (!isOnItsWay) {
      cancel(topicPartition);
      if (!partition.logDirectory().equals(path)) {
        startMove(new LogDirMove(partition, target, null, copyLanes.apply(target)));
      }
    }
    return ErrorCode.NONE;
  }

  /** Resumes a move that a previous process started, once the partition is served. */
  @Override
  public void onRoleChanged(Partition partition) {
    TopicPartition topicPartition = partition.topicPartition();
    LogDirectories.FutureLogLocation futureLog =
        logManager.directories().takeFutureLog(topicPartition);
    if (futureLog != null) {
      startMove(
          new LogDirMove(
              partition,
              futureLog.directory(),
              futureLog.path(),
              copyLanes.apply(futureLog.directory())));
    }
  }

  private void startMove(LogDirMove move) {
    if (moves.putIfAbsent(move.topicPartition(), move) == null) {
      log.info(
          "Moving log to another directory partition={} from={} to={}",
          move.topicPartition(),
          move.partition().logDirectory(),
          move.targetDirectory());
      Partition partition = move.partition();
      partition
          .executor()
          .execute(() -> {
            partition.onMoveStarted(move);
            move.copyLane().execute(() -> runStep(move, () -> open(move)));
          });
    }
  }

  /** Cancels a partition's move, if there is one. Thread-safe. */
  public void cancel(TopicPartition topicPartition) {
    LogDirMove move = moves.remove(topicPartition);
    if (move != null) {
      move.cancel();
      resumeCompaction(move);
      log.info("Cancelled the move to another log directory partition={}", topicPartition);
    }
  }

  @Override
  public void onDeleted(TopicPartition topicPartition) {
    cancel(topicPartition);
  }

  private static void resumeCompaction(LogDirMove move) {
    Partition partition = move.partition();
    partition.executor().execute(() -> partition.onMoveEnded(move));
  }

  private void open(LogDirMove move) {
    Path existingDirectory = move.existingDirectory();
    if (existingDirectory != null
        && move.partition().logDirectory().equals(move.targetDirectory())) {
      // The partition's log is already in the target directory, so the future log left by an
      // earlier run is obsolete.
      move.cancel();
    }
    move.setFutureLog(
        move.target()
            .openFuture(
                move.topicPartition(),
                existingDirectory,
                move.partition().config(),
                move.deletions(),
                move::assertOwner,
                clock.wallClockMs()));
    copier.truncateToSource(move);
    copyNextChunk(move);
  }

  private void copyNextChunk(LogDirMove move) {
    if (move.isCancelled()) {
      discard(move);
      return;
    }
    long throttleMs;
    synchronized (throttler) {
      throttleMs = throttler.throttleTimeMs();
    }
    if (throttleMs > 0) {
      move.copyLane()
          .schedule(
              Math.min(throttleMs, THROTTLE_RECHECK_MS),
              () -> runStep(move, () -> copyNextChunk(move)));
      return;
    }
    int copied = copier.copyChunk(move, clock.wallClockMs());
    if (copied != FutureLogCopier.CAUGHT_UP) {
      synchronized (throttler) {
        throttler.record(copied);
      }
      move.copyLane().execute(() -> runStep(move, () -> copyNextChunk(move)));
      return;
    }
    PartitionLog future = FutureLogCopier.future(move);
    future.flush();
    Uuid topicId = move.partition().topicId();
    if (topicId != null) {
      PartitionMetadataFile.write(future.directory(), topicId);
    }
    move.partition().executor().executeOnLaneThread(() -> swap(move));
  }

  /**
   * Replaces the partition's log with its future log, unless the move between log directories is no
   * longer needed. Runs on the partition's lane.
   */
  private void swap(LogDirMove move) {
    Partition partition = move.partition();
    if (partition.isOffline()
        || partition.log().isClosed()
        || partition.logDirectory().equals(move.targetDirectory())) {
      move.cancel();
      moves.remove(move.topicPartition(), move);
    }
    // Register this log swap before reading the stop flag, so that close() either waits for the
    // swap or prevents it.
    CompletableFuture<Void> finished = new CompletableFuture<>();
    promotions.put(move, finished);
    finished.thenRun(() -> promotions.remove(move, finished));
    if (move.isCancelled() || stopped) {
      resumeCopying(move);
      finished.complete(null);
      return;
    }
    FutureLogPromotion.start(
        logManager,
        move,
        () -> copier.copyRemainder(move, clock.wallClockMs()) && !move.isCancelled(),
        outcome -> {
          onPromotionFinished(move, outcome);
          finished.complete(null);
        });
  }

  private void onPromotionFinished(LogDirMove move, FutureLogPromotion.Outcome outcome) {
    if (outcome.promoted()) {
      move.partition().onMoveEnded(move);
      moves.remove(move.topicPartition(), move);
      log.info(
          "Moved log to another directory partition={} to={} logEndOffset={}",
          move.topicPartition(),
          move.targetDirectory(),
          move.partition().view().logEndOffset());
    } else if (outcome.failure() != null) {
      onFailure(move, outcome.failure());
    } else {
      resumeCopying(move);
    }
  }

  private void resumeCopying(LogDirMove move) {
    move.transferTo(move.copyLane());
    move.copyLane().execute(() -> runStep(move, () -> copyNextChunk(move)));
  }

  /**
   * Deletes the future log of a cancelled move. No data is lost, because the source log still has
   * every record.
   */
  private void discard(LogDirMove move) {
    // Make sure that compaction of the source log is resumed. Cancelling the move resumed it once,
    // but the partition's lane may have suspended it again in a race.
    resumeCompaction(move);
    PartitionLog future = move.future();
    if (future != null) {
      move.target().deleteNow(future);
    }
  }

  /**
   * Runs one step of a move between log directories, on the lane that owns the move. A disk failure
   * ends the move, and a full disk postpones it.
   */
  private void runStep(LogDirMove move, Runnable work) {
    if (stopped) {
      closeFutureLog(move);
      return;
    }
    if (logManager.directories().online(move.targetDirectory()) == null) {
      // Abandon the move even though writes to the offline destination may still succeed. Finishing
      // it would delete the source log, which is the only healthy copy.
      log.warn(
          "Abandoned the move because the destination log directory is offline; the log stays where"
              + " it is partition={} to={}",
          move.topicPartition(),
          move.targetDirectory());
      abandon(move);
      return;
    }
    try {
      work.run();
    } catch (StorageException e) {
      onFailure(move, e);
    }
  }

  private void onFailure(LogDirMove move, StorageException e) {
    if (e.isFull()) {
      log.warn(
          "Move to another log directory is waiting for disk space or file descriptors partition={}"
              + " reason={}",
          move.topicPartition(),
          e.getMessage());
      move.transferTo(move.copyLane());
      move.copyLane()
          .execute(
              () -> move.copyLane().schedule(RETRY_MS, () -> runStep(move, () -> retry(move))));
      return;
    }
    log.error("Move to another log directory failed partition={}", move.topicPartition(), e);
    abandon(move);
    Path path = e.path();
    if (e.getCause() != null && path != null) {
      boolean inTarget = path.startsWith(move.targetDirectory());
      LogDirectory failedDirectory =
          inTarget ? move.target() : logManager.directoryOf(move.partition());
      if (failedDirectory != null) {
        logManager.onDiskFailure(failedDirectory, e);
      }
    }
  }

  /** Ends a move that has failed. Its future log stays on disk for the next startup. */
  private void abandon(LogDirMove move) {
    moves.remove(move.topicPartition(), move);
    resumeCompaction(move);
    PartitionLog future = move.future();
    if (future != null && !future.isClosed()) {
      move.transferTo(move.copyLane());
      move.copyLane().execute(future::closeWithoutFlush);
    }
  }

  private void retry(LogDirMove move) {
    if (move.future() == null) {
      open(move);
    } else {
      copyNextChunk(move);
    }
  }

  /**
   * Stops all moves and keeps their future logs for the next startup. Call before the logs are
   * closed.
   */
  @Override
  public void close() {
    stopped = true;
    try {
      // First wait for the log swaps in progress, because a failed swap hands its future log back
      // to the lane that copies it.
      awaitAll(List.copyOf(promotions.values()));
      awaitAll(
          moves.values().stream()
              .map(move -> CompletableFuture.runAsync(() -> closeFutureLog(move), move.copyLane()))
              .toList());
    } catch (ExecutionException | TimeoutException e) {
      log.warn(
          "Log directory moves did not stop within 30 s; the next startup will recover their"
              + " future logs");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void awaitAll(List<CompletableFuture<Void>> futures)
      throws ExecutionException, InterruptedException, TimeoutException {
    CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new)).get(30, TimeUnit.SECONDS);
  }

  private void closeFutureLog(LogDirMove move) {
    @Nullable PartitionLog future = move.future();
    try {
      if (future != null && move.isOwnedBy(move.copyLane()) && !future.isClosed()) {
        future.close();
      }
    } catch (StorageException e) {
      log.warn("Failed to close the future log partition={}", move.topicPartition(), e);
    }
  }
}
