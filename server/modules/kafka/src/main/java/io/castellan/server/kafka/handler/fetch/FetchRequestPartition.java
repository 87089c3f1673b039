package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.server.kafka.partition.DelayedFetchTrigger;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a Fetch request: its fetch parameters and, within a fetch session, the offsets
 * last sent to the client. Owned by the request, or by the thread that has exclusive access to the
 * session.
 */
public final class FetchRequestPartition {
  private static final long NOT_SENT = -1;

  private final String topic;
  private final Uuid topicId;
  private Fetch.Request.Partition request;
  private long highWatermark = NOT_SENT;
  private long logStartOffset = NOT_SENT;
  private boolean backlog;

  /**
   * The queue through which this partition tells its fetch session that it has changed and must be
   * read again. Null if the partition is not in a fetch session.
   */
  private volatile @Nullable FetchSessionDirtyPartitions wakeups;

  /**
   * The time of the fetch session's last request before this partition was removed from the
   * session.
   */
  private volatile long lastFetchBeforeRemovalMs = Long.MIN_VALUE;

  /** Whether a trigger from {@link #wakeOnRecords} is still waiting. */
  private volatile boolean isWatched;

  FetchRequestPartition(String topic, Uuid topicId, Fetch.Request.Partition request) {
    this.topic = topic;
    this.topicId = topicId;
    this.request = request;
  }

  /** Returns the topic name, which is empty if the request uses topic ids. */
  public String topic() {
    return topic;
  }

  /** Returns the topic id, which is zero if the request uses topic names. */
  public Uuid topicId() {
    return topicId;
  }

  /** Returns the client's latest fetch parameters for this partition. */
  public Fetch.Request.Partition request() {
    return request;
  }

  void updateRequest(Fetch.Request.Partition updated) {
    if (updated.currentLeaderEpoch() != request.currentLeaderEpoch()) {
      // A follower discards a response that a new epoch has overtaken. On an idle partition it
      // would never learn the high watermark.
      highWatermark = NOT_SENT;
    }
    request = updated;
  }

  void attachToSession(FetchSessionDirtyPartitions sessionWakeups) {
    wakeups = sessionWakeups;
  }

  void detachFromSession() {
    lastFetchBeforeRemovalMs = lastFetchMs();
    wakeups = null;
  }

  /**
   * Makes the fetch session read this partition again after skipping it as idle; see {@link
   * FetchContext#park}. Thread-safe.
   *
   * @param hasRecords true to complete a delayed fetch now, false if the change can wait for the
   *     next response
   */
  public void wake(boolean hasRecords) {
    FetchSessionDirtyPartitions sessionWakeups = wakeups;
    if (sessionWakeups != null) {
      sessionWakeups.add(this, hasRecords);
    }
  }

  /** Calls {@link #wake} when a consumer can read more, or the partition's role changes. */
  void wakeOnRecords(DelayedFetchTrigger.Watch watch) {
    if (!isWatched) {
      isWatched = true;
      Runnable onRecords =
          () -> {
            isWatched = false;
            wake(true);
          };
      new DelayedFetchTrigger(1, List.of(watch), onRecords, this::isInSession).start();
    }
  }

  private boolean isInSession() {
    FetchSessionDirtyPartitions sessionWakeups = wakeups;
    return sessionWakeups != null && !sessionWakeups.isClosed();
  }

  /**
   * Returns the monotonic time of the latest request in this partition's fetch session. If the
   * partition has been removed from the session, returns the time of the last request before the
   * removal.
   */
  public long lastFetchMs() {
    FetchSessionDirtyPartitions sessionWakeups = wakeups;
    return sessionWakeups == null ? lastFetchBeforeRemovalMs : sessionWakeups.lastFetchMs();
  }

  /**
   * Returns true if this high watermark and log start offset are the ones last sent to the client.
   */
  public boolean hasSentOffsets(long currentHighWatermark, long currentLogStartOffset) {
    return highWatermark == currentHighWatermark && logStartOffset == currentLogStartOffset;
  }

  /** Remembers the offsets sent to the client in a response. */
  void recordSent(Fetch.Response.PartitionData response) {
    // After an error, forget the high watermark that was sent, so that the next successful response
    // includes this partition's offsets again.
    boolean failed = response.errorCode() != ErrorCode.NONE.code() || diverges(response);
    highWatermark = failed ? NOT_SENT : response.highWatermark();
    logStartOffset = response.logStartOffset();
    backlog = recordsBytes(response) >= Math.max(1, request.partitionMaxBytes());
  }

  /** Returns true if the records last sent reached this partition's size limit, so more follow. */
  boolean hasBacklog() {
    return backlog;
  }

  /**
   * Returns true if the response has records, an error or changed metadata, and so belongs in an
   * incremental fetch response.
   */
  boolean mustRespond(Fetch.Response.PartitionData response) {
    return recordsBytes(response) > 0
        || response.highWatermark() != highWatermark
        || response.logStartOffset() != logStartOffset
        || response.preferredReadReplica() >= 0
        || response.errorCode() != ErrorCode.NONE.code()
        || diverges(response);
  }

  private static boolean diverges(Fetch.Response.PartitionData response) {
    return response.divergingEpoch().epoch() >= 0;
  }

  static int recordsBytes(Fetch.Response.PartitionData response) {
    return response.records() == null ? 0 : response.records().sizeInBytes();
  }
}
