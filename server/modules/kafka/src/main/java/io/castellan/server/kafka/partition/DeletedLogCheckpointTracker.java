package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.storage.StorageException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks deleted logs that are still listed in their directory's checkpoint files, which {@link
 * LogDirCheckpointWriter} writes. After a crash, a new log with the same name would inherit the
 * deleted log's offsets and lose its first records. StopReplica therefore completes only once the
 * checkpoints are rewritten.
 *
 * <p>On a full disk, the checkpoints cannot be rewritten until the log's files are removed after
 * {@code file.delete.delay.ms}. Waiting that long would block all other controller requests to this
 * broker. In that case StopReplica completes at once, and creating a log with the same name fails
 * until the checkpoints are written. Thread-safe.
 */
final class DeletedLogCheckpointTracker {
  private static final class PendingDeletion {
    final LogDirectory directory;
    final CompletableFuture<ErrorCode> result;
    volatile @Nullable StorageException diskFullError;

    PendingDeletion(LogDirectory directory, CompletableFuture<ErrorCode> result) {
      this.directory = directory;
      this.result = result;
    }
  }

  private final Map<TopicPartition, PendingDeletion> pending = new ConcurrentHashMap<>();

  /**
   * Starts tracking a deleted log that the checkpoint files may still list.
   *
   * @param result the StopReplica result to complete
   * @return a callback to run once the checkpoints no longer list the log
   */
  Runnable add(
      TopicPartition partition, LogDirectory directory, CompletableFuture<ErrorCode> result) {
    PendingDeletion deleted = new PendingDeletion(directory, result);
    pending.put(partition, deleted);
    return () -> {
      pending.remove(partition, deleted);
      result.complete(ErrorCode.NONE);
    };
  }

  /**
   * Completes the StopReplica requests that are waiting for a directory's checkpoints to be
   * rewritten, when the rewrite fails because the disk is full.
   */
  void onDiskFull(LogDirectory directory, StorageException cause) {
    for (PendingDeletion deleted : pending.values()) {
      if (deleted.directory == directory) {
        // Record the disk-full error before completing StopReplica, because the topic may be
        // recreated right afterwards. The recorded error blocks the creation of a new log while the
        // checkpoint files still list the deleted one.
        deleted.diskFullError = cause;
        deleted.result.complete(ErrorCode.NONE);
      }
    }
  }

  /**
   * Checks that a new log may be created for a partition.
   *
   * @throws StorageException if a deleted log with the same name is still listed in the checkpoints
   *     because the disk is full
   */
  void checkCanCreate(TopicPartition partition, LogDirectory directory) {
    PendingDeletion deleted = pending.get(partition);
    StorageException diskFullError = deleted == null ? null : deleted.diskFullError;
    if (deleted != null && diskFullError != null && deleted.directory == directory) {
      throw diskFullError;
    }
  }
}
