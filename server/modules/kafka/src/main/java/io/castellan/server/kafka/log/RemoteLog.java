package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.objectstore.DamageException;
import io.castellan.server.objectstore.MissingObjectException;
import java.io.EOFException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of a partition's log that is in tiered storage (KIP-405). Thread-safe, and no method
 * waits for the store.
 *
 * <p>The store may also hold segments of leaders whose records were truncated. Each method
 * therefore takes the local log's view, whose leader epochs tell which segments belong to it.
 */
public interface RemoteLog {
  /**
   * Returns the client's error for a failed read: a lost object is permanent, and an outage is not.
   */
  static ErrorCode errorOf(@Nullable Throwable failure) {
    return failure instanceof DamageException
            || failure instanceof MissingObjectException
            || failure instanceof EOFException
        ? ErrorCode.CORRUPT_MESSAGE
        : ErrorCode.UNKNOWN_SERVER_ERROR;
  }

  /** Stands for an offset that does not exist or is not known yet. */
  long NO_OFFSET = -1;

  /**
   * Returns the first local offset that has not been uploaded, or {@link #NO_OFFSET} while the
   * segments' metadata is being loaded.
   */
  long firstPendingOffset(LogView view);

  /** Returns the last offset that has been uploaded, or {@link #NO_OFFSET}. */
  long lastUploadedOffset(LogView view);

  /**
   * Returns the batches at an offset below the local log start if they have been downloaded, and
   * otherwise starts to download them and returns a {@linkplain LogReadResult#pending pending}
   * result.
   *
   * @return null if compaction has left no batch between the offset and the local log start
   */
  @Nullable LogReadResult read(
      LogView view, long offset, int maxBytes, FetchIsolation isolation, boolean minOneBatch);

  /**
   * Finds the first record at or after a timestamp in the segments that are only remote. The
   * future's value is null if there is none. Scans the segment list on the calling thread.
   *
   * @param timeoutMs 0 for the broker's default
   */
  CompletableFuture<@Nullable TimestampAndOffset> offsetForTimestamp(
      LogView view, long timestamp, int timeoutMs);

  /**
   * Finds the first record with the largest timestamp in the segments that are only remote, like
   * {@link #offsetForTimestamp}, unless that timestamp is less than {@code atLeast}.
   */
  CompletableFuture<@Nullable TimestampAndOffset> offsetOfMaxTimestamp(
      LogView view, long atLeast, int timeoutMs);

  /**
   * Downloads the state with which a follower continues after the segment that holds an offset in a
   * leader epoch.
   */
  CompletableFuture<LogPrefix> prefixThrough(long offset, int leaderEpoch);

  /**
   * Finds out whether the log of a new leader ends before the remote tier does. The log must take
   * no records meanwhile.
   *
   * @param wasFollower whether the replica was following another leader until now
   * @param isLost whether the log is an empty replacement
   * @return null if it can lead at once, or else a future for the change that it needs first. The
   *     future never fails, and need not complete if the epoch ends.
   */
  @Nullable CompletableFuture<Consumer<PartitionLog>> prepareToLead(
      int leaderEpoch, boolean wasFollower, boolean isLost);

  /** Returns whether a new replica skips all that has been uploaded (KIP-1023). */
  boolean skipsUploaded();

  /** Ends the work for a replica that this broker no longer has. */
  void close(boolean topicDeleted);
}
