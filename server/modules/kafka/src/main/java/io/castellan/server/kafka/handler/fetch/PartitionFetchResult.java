package io.castellan.server.kafka.handler.fetch;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.CurrentLeaderHintCollector;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.ReadErrors;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The result of fetching one partition.
 *
 * @param topic the topic name, or null if the requested topic ID is unknown
 * @param target the requested partition
 * @param error the error, or {@code NONE}
 * @param view the log snapshot that was read, or null on error
 * @param slice the batches in their stored form; at most one of this and {@code records} is set
 * @param records the batches if they were down-converted, or prepared for a client that is catching
 *     up from disk
 * @param maxBytes the size limit that applied to this partition
 * @param aborted the aborted transactions among the batches, or null unless the fetch is
 *     read_committed
 * @param divergence the epoch and offset at which the client's log diverges, or null
 * @param preferredReplica the preferred read replica, or -1 for none
 */
record PartitionFetchResult(
    @Nullable String topic,
    FetchRequestPartition target,
    ErrorCode error,
    @Nullable LogView view,
    @Nullable LogSegmentSlice slice,
    @Nullable RecordsPayload records,
    int maxBytes,
    @Nullable List<AbortedTxn> aborted,
    LeaderEpochFileCache.@Nullable Entry divergence,
    int preferredReplica) {

  private static final Fetch.Response.EpochEndOffset NO_DIVERGENCE =
      new Fetch.Response.EpochEndOffset(-1, -1);
  private static final Fetch.Response.LeaderIdAndEpoch NO_LEADER =
      new Fetch.Response.LeaderIdAndEpoch(-1, -1);
  private static final Fetch.Response.SnapshotId NO_SNAPSHOT =
      new Fetch.Response.SnapshotId(-1, -1);

  private static final int NO_PREFERRED_REPLICA = -1;

  /**
   * The errors that a fetch reports without reading the partition's log: the topic or partition is
   * unknown, or the client is not authorized.
   */
  private static final Set<ErrorCode> PRE_READ_ERRORS =
      Set.of(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          ErrorCode.UNKNOWN_TOPIC_ID,
          ErrorCode.TOPIC_AUTHORIZATION_FAILED);

  static PartitionFetchResult failed(
      @Nullable String topic, FetchRequestPartition target, ErrorCode error) {
    return new PartitionFetchResult(
        topic, target, error, null, null, null, 0, null, null, NO_PREFERRED_REPLICA);
  }

  /** Reports a failed read of this result's view, and returns the result for the client. */
  PartitionFetchResult unreadable(StorageException failure) {
    TopicPartition partition =
        new TopicPartition(requireNonNull(topic), target.request().partition());
    return failed(topic, target, ReadErrors.report(partition, requireNonNull(view), failure));
  }

  /** Returns the result for a follower whose next records are only in tiered storage. */
  static PartitionFetchResult moved(String topic, FetchRequestPartition target, LogView view) {
    return new PartitionFetchResult(
        topic,
        target,
        ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE,
        view,
        null,
        null,
        0,
        null,
        null,
        NO_PREFERRED_REPLICA);
  }

  static PartitionFetchResult diverged(
      String topic, FetchRequestPartition target, LogView view, LeaderEpochFileCache.Entry end) {
    return new PartitionFetchResult(
        topic, target, ErrorCode.NONE, view, null, null, 0, null, end, NO_PREFERRED_REPLICA);
  }

  /** Returns a result that redirects the client to a preferred read replica. */
  static PartitionFetchResult redirected(
      String topic, FetchRequestPartition target, LogView view, int replica) {
    return new PartitionFetchResult(
        topic, target, ErrorCode.NONE, view, null, null, 0, null, null, replica);
  }

  static PartitionFetchResult of(
      String topic,
      FetchRequestPartition target,
      LogView view,
      @Nullable LogSegmentSlice slice,
      int maxBytes,
      @Nullable List<AbortedTxn> aborted) {
    return new PartitionFetchResult(
        topic,
        target,
        ErrorCode.NONE,
        view,
        slice,
        null,
        maxBytes,
        aborted,
        null,
        NO_PREFERRED_REPLICA);
  }

  PartitionFetchResult withoutSlice() {
    return withRecords(null);
  }

  PartitionFetchResult withRecords(@Nullable RecordsPayload replacement) {
    return new PartitionFetchResult(
        topic,
        target,
        error,
        view,
        null,
        replacement,
        maxBytes,
        aborted,
        divergence,
        preferredReplica);
  }

  int sizeInBytes() {
    return slice != null ? slice.sizeInBytes() : records == null ? 0 : records.sizeInBytes();
  }

  /**
   * Returns this result with its records loaded into the page cache, or an error result if they
   * cannot be read.
   *
   * @param executor the disk read threads of the partition's log directory
   */
  PartitionFetchResult loaded(ColdFetchRecords backfill, Executor executor) {
    if (slice == null || slice.isRecentlyWritten()) {
      return this;
    }
    try {
      return slice.loadIntoPageCache() ? this : withRecords(backfill.toPayload(slice, executor));
    } catch (StorageException e) {
      slice.release();
      return unreadable(e);
    }
  }

  /** Returns whether the fetch must complete immediately, regardless of its size. */
  boolean requiresImmediateResponse() {
    return error != ErrorCode.NONE || divergence != null || preferredReplica >= 0;
  }

  /** Returns whether the topic or partition is unknown, or the client is not authorized. */
  boolean isRejectedBeforeRead() {
    return error != ErrorCode.NONE && PRE_READ_ERRORS.contains(error);
  }

  void release() {
    if (slice != null) {
      slice.release();
    }
    if (records != null) {
      records.release();
    }
  }

  /** Converts this result to a response entry, which takes ownership of the records. */
  Fetch.Response.PartitionData toResponse(int version, CurrentLeaderHintCollector hints) {
    return new Fetch.Response.PartitionData(
        target.request().partition(),
        errorCode(version),
        view == null ? -1 : view.highWatermark(),
        view == null ? -1 : view.lastStableOffset(),
        view == null ? -1 : view.logStartOffset(),
        divergence == null
            ? NO_DIVERGENCE
            : new Fetch.Response.EpochEndOffset(divergence.epoch(), divergence.startOffset()),
        currentLeader(hints),
        NO_SNAPSHOT,
        abortedTransactions(),
        preferredReplica,
        payload());
  }

  private @Nullable List<Fetch.Response.AbortedTransaction> abortedTransactions() {
    if (aborted != null) {
      return aborted.stream().map(PartitionFetchResult::toAbortedTransaction).toList();
    }
    // Like Apache Kafka, send an empty list of aborted transactions for errors that occur before
    // the log is read, and null otherwise.
    return isRejectedBeforeRead() ? List.of() : null;
  }

  private RecordsPayload payload() {
    if (slice != null) {
      return new ZeroCopyFetchRecords(slice);
    }
    return records != null ? records : RecordsPayload.of(Unpooled.EMPTY_BUFFER);
  }

  private static Fetch.Response.AbortedTransaction toAbortedTransaction(AbortedTxn txn) {
    return new Fetch.Response.AbortedTransaction(txn.producerId(), txn.firstOffset());
  }

  private short errorCode(int version) {
    return error == ErrorCode.KAFKA_STORAGE_ERROR && version < 6
        // Clients before Fetch version 6 do not know KAFKA_STORAGE_ERROR.
        ? ErrorCode.NOT_LEADER_OR_FOLLOWER.code()
        : error.code();
  }

  private Fetch.Response.LeaderIdAndEpoch currentLeader(CurrentLeaderHintCollector hints) {
    boolean leaderChanged =
        error == ErrorCode.NOT_LEADER_OR_FOLLOWER || error == ErrorCode.FENCED_LEADER_EPOCH;
    ClusterMetadataLookup.Leader leader =
        leaderChanged && topic != null ? hints.leader(topic, target.request().partition()) : null;
    return leader == null
        ? NO_LEADER
        : new Fetch.Response.LeaderIdAndEpoch(leader.id(), leader.leaderEpoch());
  }
}
