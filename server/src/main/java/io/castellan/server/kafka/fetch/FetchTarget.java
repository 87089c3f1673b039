package io.castellan.server.kafka.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Fetch;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a Fetch: the client's request and, within a session, the offsets last sent to
 * the client. Owned by the request, or by the thread that has claimed the session.
 */
public final class FetchTarget {
  private static final long NEVER_TOLD = -1;

  private final String topic;
  private final Uuid topicId;
  private Fetch.Request.Partition wanted;
  private long highWatermark = NEVER_TOLD;
  private long logStartOffset = NEVER_TOLD;

  /** The wake-up queue of the session; null if the partition is not in a session. */
  private volatile @Nullable TargetNews news;

  /** The session's last fetch time when this partition was removed from it. */
  private volatile long forgottenMs = Long.MIN_VALUE;

  FetchTarget(String topic, Uuid topicId, Fetch.Request.Partition wanted) {
    this.topic = topic;
    this.topicId = topicId;
    this.wanted = wanted;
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
  public Fetch.Request.Partition wanted() {
    return wanted;
  }

  void want(Fetch.Request.Partition now) {
    wanted = now;
  }

  void belongTo(TargetNews ofSession) {
    news = ofSession;
  }

  void forget() {
    forgottenMs = fetchedMs();
    news = null;
  }

  /**
   * Unparks the partition; see {@link FetchScope#rest}. Thread-safe.
   *
   * @param hasRecords true to complete a delayed fetch now, false if the change can wait for the
   *     next response
   */
  public void wake(boolean records) {
    TargetNews ofSession = news;
    if (ofSession != null) {
      ofSession.add(this, records);
    }
  }

  /**
   * Returns the monotonic time of the last fetch in the session while this partition was part of
   * it.
   */
  public long fetchedMs() {
    TargetNews ofSession = news;
    return ofSession == null ? forgottenMs : ofSession.fetchedMs();
  }

  /**
   * Returns true if this high watermark and log start offset are the ones last sent to the client.
   */
  public boolean isTold(long committed, long start) {
    return highWatermark == committed && logStartOffset == start;
  }

  /** Remembers the offsets sent to the client in a response. */
  void tell(Fetch.Response.PartitionData answer) {
    // After an error, the offsets are sent again with the first successful response.
    boolean failed = answer.errorCode() != ErrorCode.NONE.code() || diverges(answer);
    highWatermark = failed ? NEVER_TOLD : answer.highWatermark();
    logStartOffset = answer.logStartOffset();
  }

  /**
   * Returns true if the response has records, an error or changed metadata, and so belongs in an
   * incremental fetch response.
   */
  boolean isNews(Fetch.Response.PartitionData answer) {
    return recordsBytes(answer) > 0
        || answer.highWatermark() != highWatermark
        || answer.logStartOffset() != logStartOffset
        || answer.preferredReadReplica() >= 0
        || answer.errorCode() != ErrorCode.NONE.code()
        || diverges(answer);
  }

  private static boolean diverges(Fetch.Response.PartitionData answer) {
    return answer.divergingEpoch().epoch() >= 0;
  }

  static int recordsBytes(Fetch.Response.PartitionData answer) {
    return answer.records() == null ? 0 : answer.records().sizeInBytes();
  }
}
