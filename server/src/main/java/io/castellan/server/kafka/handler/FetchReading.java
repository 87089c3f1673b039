package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.schema.RecordsPayload;
import io.castellan.server.kafka.fetch.FetchTarget;
import io.castellan.server.kafka.log.AbortedTxn;
import io.castellan.server.kafka.log.LeaderEpochs;
import io.castellan.server.kafka.log.LogSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of fetching one partition.
 *
 * @param topic the topic name, or null if the requested topic ID is unknown
 * @param target the requested partition
 * @param error the error, or {@code NONE}
 * @param view the log snapshot that was read, or null on error
 * @param slice the batches in their stored form; at most one of this and {@code records} is set
 * @param records the batches after down-conversion or wrapped for a backfill
 * @param maxBytes the size limit that applied to this partition
 * @param aborted the aborted transactions among the batches, or null unless the fetch is
 *     read_committed
 * @param divergence the epoch and offset at which the client's log diverges, or null
 * @param preferredReplica the preferred read replica, or -1 for none
 */
record FetchReading(
    @Nullable String topic,
    FetchTarget target,
    ErrorCode error,
    @Nullable LogView view,
    @Nullable LogSlice slice,
    @Nullable RecordsPayload records,
    int maxBytes,
    @Nullable List<AbortedTxn> aborted,
    LeaderEpochs.@Nullable Entry divergence,
    int preferredReplica) {

  private static final Logger log = LoggerFactory.getLogger(FetchReading.class);
  private static final Fetch.Response.EpochEndOffset NO_DIVERGENCE =
      new Fetch.Response.EpochEndOffset(-1, -1);
  private static final Fetch.Response.LeaderIdAndEpoch NO_LEADER =
      new Fetch.Response.LeaderIdAndEpoch(-1, -1);
  private static final Fetch.Response.SnapshotId NO_SNAPSHOT =
      new Fetch.Response.SnapshotId(-1, -1);

  private static final int NOBODY = -1;

  /** Errors that occur before any log is read. */
  private static final Set<ErrorCode> NEVER_READ =
      Set.of(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          ErrorCode.UNKNOWN_TOPIC_ID,
          ErrorCode.TOPIC_AUTHORIZATION_FAILED);

  static FetchReading failed(@Nullable String topic, FetchTarget target, ErrorCode error) {
    return new FetchReading(topic, target, error, null, null, null, 0, null, null, NOBODY);
  }

  static FetchReading diverged(
      String topic, FetchTarget target, LogView view, LeaderEpochs.Entry end) {
    return new FetchReading(topic, target, ErrorCode.NONE, view, null, null, 0, null, end, NOBODY);
  }

  /** Returns a result that redirects the client to a preferred read replica. */
  static FetchReading elsewhere(String topic, FetchTarget target, LogView view, int replica) {
    return new FetchReading(
        topic, target, ErrorCode.NONE, view, null, null, 0, null, null, replica);
  }

  static FetchReading of(
      String topic,
      FetchTarget target,
      LogView view,
      @Nullable LogSlice slice,
      int maxBytes,
      @Nullable List<AbortedTxn> aborted) {
    return new FetchReading(
        topic, target, ErrorCode.NONE, view, slice, null, maxBytes, aborted, null, NOBODY);
  }

  FetchReading withoutSlice() {
    return withRecords(null);
  }

  FetchReading withRecords(@Nullable RecordsPayload instead) {
    return new FetchReading(
        topic, target, error, view, null, instead, maxBytes, aborted, divergence, preferredReplica);
  }

  /** Returns whether the records can be sent without blocking on disk. */
  boolean isAtHand() {
    return slice == null || slice.isAtHand();
  }

  int sizeInBytes() {
    return slice != null ? slice.sizeInBytes() : records == null ? 0 : records.sizeInBytes();
  }

  /**
   * Returns this result with its records loaded into the page cache, or an error result if they
   * cannot be read.
   */
  FetchReading brought(Backfill backfill) {
    if (slice == null || slice.isAtHand()) {
      return this;
    }
    try {
      return slice.bring() ? this : withRecords(backfill.take(slice));
    } catch (StorageException e) {
      log.error("Failed to read the log partition={}-{}", topic, target.wanted().partition(), e);
      slice.release();
      return failed(topic, target, ErrorCode.KAFKA_STORAGE_ERROR);
    }
  }

  /** Returns whether the fetch must complete immediately, regardless of its size. */
  boolean isNewsInItself() {
    return error != ErrorCode.NONE || divergence != null || preferredReplica >= 0;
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
  Fetch.Response.PartitionData answer(int version, LeaderHints hints) {
    return new Fetch.Response.PartitionData(
        target.wanted().partition(),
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
      return aborted.stream().map(FetchReading::toAnswer).toList();
    }
    return NEVER_READ.contains(error) ? List.of() : null; // matches Apache Kafka
  }

  private RecordsPayload payload() {
    if (slice != null) {
      return new SliceRecords(slice);
    }
    return records != null ? records : RecordsPayload.of(Unpooled.EMPTY_BUFFER);
  }

  private static Fetch.Response.AbortedTransaction toAnswer(AbortedTxn txn) {
    return new Fetch.Response.AbortedTransaction(txn.producerId(), txn.firstOffset());
  }

  private short errorCode(int version) {
    return error == ErrorCode.KAFKA_STORAGE_ERROR && version < 6
        // older clients do not know KAFKA_STORAGE_ERROR
        ? ErrorCode.NOT_LEADER_OR_FOLLOWER.code()
        : error.code();
  }

  private Fetch.Response.LeaderIdAndEpoch currentLeader(LeaderHints hints) {
    boolean moved =
        error == ErrorCode.NOT_LEADER_OR_FOLLOWER || error == ErrorCode.FENCED_LEADER_EPOCH;
    ClusterLookup.Leader leader =
        moved && topic != null ? hints.leader(topic, target.wanted().partition()) : null;
    return leader == null
        ? NO_LEADER
        : new Fetch.Response.LeaderIdAndEpoch(leader.id(), leader.leaderEpoch());
  }
}
