package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.DeletionQueue;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.Lane;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The state of one log's move to another log directory (KIP-113). The future log is owned by the
 * mover's lane while it catches up, and by the partition's lane during the final swap. Ownership
 * changes through {@link #hand}.
 */
public final class LogMove {
  private final Partition partition;
  private final LogDirectory target;
  private final @Nullable Path leftover;
  private final DeletionQueue deletions = new DeletionQueue();
  private volatile Lane owner;
  private volatile boolean cancelled;
  private volatile @Nullable PartitionLog future;

  /** The source log's truncation count when the future log was last known to match it. */
  private int truncations;

  /**
   * Creates a move.
   *
   * @param existingDirectory the future log's directory from a previous process, or null to create
   *     one
   */
  LogMove(Partition partition, LogDirectory target, @Nullable Path leftover, Lane owner) {
    this.partition = partition;
    this.target = target;
    this.leftover = leftover;
    this.owner = owner;
  }

  Partition partition() {
    return partition;
  }

  public TopicPartition topicPartition() {
    return partition.topicPartition();
  }

  LogDirectory target() {
    return target;
  }

  /** Returns the destination log directory. Thread-safe. */
  public Path targetDirectory() {
    return target.path();
  }

  /**
   * Returns the future log's deletion queue. The log has no readers, so deletions need no delay.
   */
  DeletionQueue deletions() {
    return deletions;
  }

  @Nullable Path leftover() {
    return leftover;
  }

  /** Returns the current view of the future log, or null until it is open. Thread-safe. */
  public @Nullable LogView view() {
    PartitionLog opened = future;
    return opened == null ? null : opened.view();
  }

  @Nullable PartitionLog future() {
    return future;
  }

  void opened(PartitionLog log) {
    future = log;
  }

  /** Transfers the future log to another lane. Called by the current owner. */
  void hand(Lane next) {
    owner = next;
  }

  boolean ownedBy(Lane lane) {
    return owner == lane;
  }

  void assertOwner() {
    owner.assertOwner();
  }

  /** Cancels the move. Thread-safe. */
  void cancel() {
    cancelled = true;
  }

  boolean isCancelled() {
    return cancelled;
  }

  int truncations() {
    return truncations;
  }

  void agreesSince(int sourceTruncations) {
    truncations = sourceTruncations;
  }
}
