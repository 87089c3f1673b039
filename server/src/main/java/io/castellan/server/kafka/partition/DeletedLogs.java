package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.storage.StorageException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks deleted logs that are still listed in their directory's {@link Checkpoints}. After a
 * crash, a new log with the same name would inherit their offsets and lose its first records, so
 * StopReplica completes only once the checkpoints are rewritten.
 *
 * <p>On a full disk that is impossible until the log's files are removed after {@code
 * file.delete.delay.ms}, and all other controller requests to this broker would wait. In that case
 * the deletion completes at once, and creating a log with that name fails until the checkpoints are
 * written. Thread-safe.
 */
final class DeletedLogs {
  private static final class Deleted {
    final LogDirectory directory;
    final CompletableFuture<ErrorCode> outcome;
    volatile @Nullable StorageException full;

    Deleted(LogDirectory directory, CompletableFuture<ErrorCode> outcome) {
      this.directory = directory;
      this.outcome = outcome;
    }
  }

  private final Map<TopicPartition, Deleted> known = new ConcurrentHashMap<>();

  /**
   * Registers a deleted log.
   *
   * @param result the StopReplica result to complete
   * @return a callback to run once the checkpoints no longer list the log
   */
  Runnable add(
      TopicPartition partition, LogDirectory directory, CompletableFuture<ErrorCode> outcome) {
    Deleted deleted = new Deleted(directory, outcome);
    known.put(partition, deleted);
    return () -> {
      known.remove(partition, deleted);
      outcome.complete(ErrorCode.NONE);
    };
  }

  /**
   * Completes the pending deletions of a directory whose checkpoints cannot be written because the
   * disk is full.
   */
  void onFull(LogDirectory directory, StorageException why) {
    for (Deleted deleted : known.values()) {
      if (deleted.directory == directory) {
        // set before completing, because the topic may be recreated right afterwards
        deleted.full = why;
        deleted.outcome.complete(ErrorCode.NONE);
      }
    }
  }

  /**
   * Checks that a new log may be created for a partition.
   *
   * @throws StorageException if a full disk has kept its deleted predecessor in the checkpoints
   */
  void check(TopicPartition partition, LogDirectory directory) {
    Deleted deleted = known.get(partition);
    StorageException full = deleted == null ? null : deleted.full;
    if (deleted != null && full != null && deleted.directory == directory) {
      throw full;
    }
  }
}
