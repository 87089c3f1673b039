package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionMetadata;
import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves logs between {@code log.dirs} while they are being written and read (KIP-113). A future log
 * in {@code <partition>.<unique>-future} copies the source on a lane that may block on disk, and
 * concurrent moves take turns. Once it has caught up, the partition's lane copies the last few
 * records and swaps the logs.
 *
 * <p>After a crash, the move resumes from the existing future log when the partition is served
 * again. A crash between the two renames of the swap leaves two identical logs, of which {@link
 * LogDirectories} keeps one at startup.
 *
 * <p>Owned by its lane, except for methods marked thread-safe.
 */
public final class LogMover implements Partitions.Listener, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogMover.class);
  private static final long RETRY_MS = 1000;

  /** The longest that a throttled move sleeps before it checks the rate again. */
  private static final long HELD_BACK_MS = 1000;

  private final LogManager logManager;
  private final PartitionTable table;
  private final Lane lane;
  private final LogCopier copier = new LogCopier();
  private final MovePace pace;
  private final ConcurrentHashMap<TopicPartition, LogMove> moves = new ConcurrentHashMap<>();
  private boolean stopped;

  /**
   * Creates a manager.
   *
   * @param lane the owning lane, already started, which may block on disk
   * @param bytesPerSecond a thread-safe supplier of the rate limit for all moves, {@link
   *     Long#MAX_VALUE} for none
   */
  public LogMover(
      LogManager logManager, PartitionTable table, Lane lane, LongSupplier bytesPerSecond) {
    this.logManager = logManager;
    this.table = table;
    this.lane = lane;
    this.pace = new MovePace(bytesPerSecond);
  }

  /** Returns the moves in progress. Thread-safe. */
  public Collection<LogMove> moves() {
    return List.copyOf(moves.values());
  }

  /**
   * Starts moving a partition's log to a directory. Thread-safe.
   *
   * @param directory the path from the client request
   * @return {@code NONE} if the log is there or being moved there; {@code LOG_DIR_NOT_FOUND} if the
   *     path is not in {@code log.dirs}; {@code INVALID_TOPIC_EXCEPTION} if the topic name is too
   *     long for a future log; {@code KAFKA_STORAGE_ERROR} if either directory is offline; {@code
   *     REPLICA_NOT_AVAILABLE} if the partition is not hosted here, in which case it will be
   *     created in that directory if it is assigned later
   */
  public ErrorCode move(TopicPartition topicPartition, String directory) {
    LogDirectories directories = logManager.directories();
    Path path = directories.configured(directory);
    if (path == null) {
      return ErrorCode.LOG_DIR_NOT_FOUND;
    }
    LogDirectory target = directories.online(path);
    if (target == null) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    PartitionProxy proxy = table.find(topicPartition);
    if (proxy == null) {
      directories.prefer(topicPartition, target);
      return ErrorCode.REPLICA_NOT_AVAILABLE;
    }
    Partition partition = proxy.partition();
    if (partition.isOffline()) {
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    LogMove present = moves.get(topicPartition);
    if (present != null && present.target() == target) {
      return ErrorCode.NONE;
    }
    cancel(topicPartition);
    if (!partition.logDirectory().equals(target.path())) {
      if (!LogDirectory.canMove(topicPartition)) {
        log.warn(
            "Cannot move the log to another directory because the topic name is too long"
                + " partition={}",
            topicPartition);
        return ErrorCode.INVALID_TOPIC_EXCEPTION;
      }
      begin(new LogMove(partition, target, null, lane));
    }
    return ErrorCode.NONE;
  }

  /** Resumes a move that a previous process started, once the partition is served. */
  @Override
  public void onRoleChanged(Partition partition) {
    TopicPartition topicPartition = partition.topicPartition();
    LogDirectories.Future left = logManager.directories().takeFuture(topicPartition);
    if (left != null) {
      begin(new LogMove(partition, left.directory(), left.path(), lane));
    }
  }

  private void begin(LogMove move) {
    if (moves.putIfAbsent(move.topicPartition(), move) == null) {
      log.info(
          "Moving log to another directory partition={} from={} to={}",
          move.topicPartition(),
          move.partition().logDirectory(),
          move.targetDirectory());
      Partition partition = move.partition();
      partition
          .lane()
          .execute(
              () -> {
                partition.onMove(move);
                lane.execute(() -> attempt(move, () -> open(move)));
              });
    }
  }

  /** Cancels a partition's move, if there is one. Thread-safe. */
  public void cancel(TopicPartition topicPartition) {
    LogMove move = moves.remove(topicPartition);
    if (move != null) {
      move.cancel();
      letCompact(move);
      log.info("Cancelled the move to another log directory partition={}", topicPartition);
    }
  }

  @Override
  public void onDeleted(TopicPartition topicPartition) {
    cancel(topicPartition);
  }

  private static void letCompact(LogMove move) {
    Partition partition = move.partition();
    partition.lane().execute(() -> partition.onMoveEnded(move));
  }

  private void open(LogMove move) {
    Path leftover = move.leftover();
    if (leftover != null && move.partition().logDirectory().equals(move.targetDirectory())) {
      // The log is already in the target directory, so this future log is obsolete.
      move.cancel();
    }
    move.opened(
        move.target()
            .openFuture(
                move.topicPartition(),
                leftover,
                move.partition().config(),
                move.deletions(),
                move::assertOwner,
                lane.clock().wallClockMs()));
    copier.agree(move);
    step(move);
  }

  private void step(LogMove move) {
    if (move.isCancelled()) {
      discard(move);
      return;
    }
    long heldBackMs = pace.waitMs(lane.clock().nanoTime());
    if (heldBackMs > 0) {
      lane.schedule(Math.min(heldBackMs, HELD_BACK_MS), () -> attempt(move, () -> step(move)));
      return;
    }
    int copied = copier.copySome(move, lane.clock().wallClockMs());
    if (copied != LogCopier.NOTHING_LEFT) {
      pace.onBytes(copied, lane.clock().nanoTime());
      lane.execute(() -> attempt(move, () -> step(move)));
      return;
    }
    PartitionLog future = future(move);
    future.flush();
    Uuid topicId = move.partition().topicId();
    if (topicId != null) {
      PartitionMetadata.write(future.directory(), topicId);
    }
    Lane theirs = move.partition().lane();
    move.hand(theirs);
    theirs.execute(() -> attempt(move, () -> swap(move)));
  }

  /**
   * Copies the remaining records and swaps the logs. Runs on the partition's lane, so no append can
   * interleave.
   */
  private void swap(LogMove move) {
    Partition partition = move.partition();
    boolean gone = partition.isOffline() || partition.log().isClosed();
    if (gone) {
      move.cancel();
    }
    partition.commitAppends();
    if (move.isCancelled() || !copier.copyRest(move, partition.lane().clock().wallClockMs())) {
      move.hand(lane);
      lane.execute(() -> attempt(move, () -> step(move)));
      return;
    }
    logManager.replaceLog(partition, future(move), move.target());
    partition.onMoveEnded(move);
    moves.remove(move.topicPartition(), move);
    log.info(
        "Moved log to another directory partition={} to={} logEndOffset={}",
        move.topicPartition(),
        move.targetDirectory(),
        partition.view().logEndOffset());
  }

  private static PartitionLog future(LogMove move) {
    PartitionLog future = move.future();
    if (future == null) {
      throw new IllegalStateException(
          "The future log of " + move.topicPartition() + " is not open");
    }
    return future;
  }

  /** Deletes the future log of a cancelled move. The source log has all its records. */
  private void discard(LogMove move) {
    // repeated, because the move may have been cancelled before the partition registered it
    letCompact(move);
    PartitionLog future = move.future();
    if (future != null) {
      move.target().deleteNow(future);
    }
  }

  /**
   * Runs a step on the lane that owns the move. A disk failure ends the move, and a full disk
   * postpones it.
   */
  private void attempt(LogMove move, Runnable work) {
    if (move.ownedBy(lane) && stopped) {
      leave(move);
      return;
    }
    try {
      work.run();
    } catch (StorageException failed) {
      onFailure(move, failed);
    }
  }

  private void onFailure(LogMove move, StorageException failed) {
    if (failed.isFull()) {
      log.warn(
          "Move to another log directory is waiting for disk space or file descriptors partition={}"
              + " reason={}",
          move.topicPartition(),
          failed.getMessage());
      move.hand(lane);
      lane.execute(() -> lane.schedule(RETRY_MS, () -> attempt(move, () -> retry(move))));
      return;
    }
    moves.remove(move.topicPartition(), move);
    letCompact(move);
    log.error("Move to another log directory failed partition={}", move.topicPartition(), failed);
    PartitionLog future = move.future();
    if (future != null && !future.isClosed()) {
      move.hand(lane);
      lane.execute(future::abandon);
    }
    Path path = failed.path();
    if (failed.getCause() != null && path != null) {
      boolean ofTarget = path.startsWith(move.targetDirectory());
      LogDirectory broken = ofTarget ? move.target() : logManager.directoryOf(move.partition());
      if (broken != null) {
        logManager.onDiskFailure(broken, failed);
      }
    }
  }

  private void retry(LogMove move) {
    if (move.future() == null) {
      open(move);
    } else {
      step(move);
    }
  }

  /**
   * Stops all moves and keeps their future logs for the next startup. Call before the logs are
   * closed.
   */
  @Override
  public void close() {
    CountDownLatch done = new CountDownLatch(1);
    lane.execute(
        () -> {
          stopped = true;
          for (LogMove move : moves.values()) {
            leave(move);
          }
          done.countDown();
        });
    try {
      if (!done.await(30, TimeUnit.SECONDS)) {
        log.warn(
            "Log directory moves did not stop within 30 s; the next startup will recover their"
                + " future logs");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void leave(LogMove move) {
    @Nullable PartitionLog future = move.future();
    try {
      if (future != null && move.ownedBy(lane) && !future.isClosed()) {
        future.close();
      }
    } catch (StorageException failed) {
      log.warn("Failed to close the future log partition={}", move.topicPartition(), failed);
    }
  }
}
