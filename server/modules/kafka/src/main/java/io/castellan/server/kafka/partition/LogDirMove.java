package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.lane.Lane;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The state of one log's move to another log directory (KIP-113). The future log is owned by the
 * mover's lane while it catches up, and by a storage lane during the final swap. Ownership changes
 * through {@link #transferTo}.
 */
public final class LogDirMove {
  private final Partition partition;
  private final LogDirectory target;
  private final @Nullable Path existingDirectory;
  private final FileDeletionQueue deletions = new FileDeletionQueue();
  private final Lane copyLane;
  private volatile Lane owner;
  private volatile boolean cancelled;
  private volatile @Nullable PartitionLog future;

  /**
   * The source log's truncation count when the two logs were last compared. If the count has
   * changed since, the future log may have diverged from the source log.
   */
  private int sourceTruncationCount;

  /**
   * Creates the state of a move to another log directory.
   *
   * @param existingDirectory the directory of a future log left from before a restart, or null to
   *     create a new future log
   */
  public LogDirMove(
      Partition partition, LogDirectory target, @Nullable Path existingDirectory, Lane owner) {
    this.partition = partition;
    this.target = target;
    this.existingDirectory = existingDirectory;
    this.copyLane = owner;
    this.owner = owner;
  }

  public Partition partition() {
    return partition;
  }

  public TopicPartition topicPartition() {
    return partition.topicPartition();
  }

  /** Returns the lane that owns the future log while it catches up. */
  public Lane copyLane() {
    return copyLane;
  }

  public LogDirectory target() {
    return target;
  }

  /** Returns the destination log directory. Thread-safe. */
  public Path targetDirectory() {
    return target.path();
  }

  /**
   * Returns the future log's deletion queue. The log has no readers, so deletions need no delay.
   */
  public FileDeletionQueue deletions() {
    return deletions;
  }

  public @Nullable Path existingDirectory() {
    return existingDirectory;
  }

  /** Returns the current view of the future log, or null until it is open. Thread-safe. */
  public @Nullable LogView view() {
    PartitionLog opened = future;
    return opened == null ? null : opened.view();
  }

  public @Nullable PartitionLog future() {
    return future;
  }

  public void setFutureLog(PartitionLog log) {
    future = log;
  }

  /**
   * Makes another lane the owner of the future log. Must be called by the lane that owns it now.
   */
  public void transferTo(Lane next) {
    owner = next;
  }

  public boolean isOwnedBy(Lane lane) {
    return owner == lane;
  }

  public void assertOwner() {
    owner.assertOwner();
  }

  /** Cancels the move of this log to another log directory. Thread-safe. */
  public void cancel() {
    cancelled = true;
  }

  public boolean isCancelled() {
    return cancelled;
  }

  public int sourceTruncationCount() {
    return sourceTruncationCount;
  }

  public void setSourceTruncationCount(int count) {
    sourceTruncationCount = count;
  }
}
