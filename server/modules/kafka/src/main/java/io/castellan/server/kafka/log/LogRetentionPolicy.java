package io.castellan.server.kafka.log;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.log.segment.LogSegment;

/**
 * Decides how many of a log's oldest segments can be deleted. {@link PartitionLog} does the
 * deletion.
 *
 * <p>A segment is deletable only if it lies entirely below the high watermark. Without {@code
 * cleanup.policy=delete}, age and size are ignored, but segments below the log start offset are
 * still deleted. A log that is being uploaded obeys the local retention instead, and keeps each
 * segment until its upload has been recorded.
 */
final class LogRetentionPolicy {
  /**
   * The reason that is logged when segments are deleted because they end before the log start
   * offset.
   */
  static final String REASON_BELOW_LOG_START = "below the log start offset";

  /**
   * The tolerated clock skew. Retention warns about a future timestamp only if it is at least this
   * far ahead.
   */
  private static final long CLOCK_SKEW_MS = 10 * 60_000;

  private final LogView view;
  private final LogSegment[] segments;
  private final TopicTiering tiering;
  private final long nowMs;
  private final long retentionMs;
  private final long retentionBytes;
  private final long firstPendingOffset;

  LogRetentionPolicy(LogView view, TopicConfig config, long nowMs) {
    this.view = view;
    this.segments = view.segments();
    this.tiering = config.tiering();
    this.nowMs = nowMs;
    this.retentionMs =
        tiering.copies() ? tiering.localRetentionMs() : config.delete() ? config.retentionMs() : -1;
    this.retentionBytes =
        tiering.copies()
            ? tiering.localRetentionBytes()
            : config.delete() ? config.retentionBytes() : -1;
    RemoteLog remote = view.remote();
    this.firstPendingOffset =
        remote == null ? RemoteLog.NO_OFFSET : remote.firstPendingOffset(view);
  }

  /**
   * Returns the number of oldest segments to delete. This includes the active segment only if it
   * also breaches retention.
   */
  int deletableCount() {
    long limit = view.highWatermark();
    if (tiering.copies() || (tiering.enabled() && firstPendingOffset == RemoteLog.NO_OFFSET)) {
      limit = Math.min(limit, Math.max(firstPendingOffset, view.logStartOffset()));
    }
    int count = Math.max(countBelowLogStart(segments, view.logStartOffset()), breachingCount());
    while (count > 0 && endOffsetOf(count - 1) > limit) {
      count--;
    }
    return count;
  }

  /** Returns true if the records below an offset are in tiered storage. */
  boolean isUploaded(long endOffset) {
    return endOffset <= firstPendingOffset;
  }

  /** Returns true if only the active segment remains, and it must be uploaded before it can go. */
  boolean mustRollToUpload(int deletableCount) {
    return tiering.copies()
        && deletableCount == segments.length - 1
        && breachingCount() == segments.length;
  }

  /** Returns, for logging, the reason why the oldest {@code count} segments are deleted. */
  String reason(int count) {
    if (countBelowLogStart(segments, view.logStartOffset()) >= count) {
      return REASON_BELOW_LOG_START;
    }
    return (tiering.copies() ? "local." : "")
        + (countByAge() >= count
            ? "retention.ms=" + retentionMs
            : "retention.bytes=" + retentionBytes);
  }

  /**
   * Returns true if the oldest segment was last written more than {@code retention.ms} ago, but a
   * future timestamp keeps it and all later segments from being deleted.
   */
  static boolean isBlockedByFutureTimestamp(LogSegment oldest, TopicConfig config, long nowMs) {
    return config.delete()
        && config.retentionMs() >= 0
        && oldest.maxTimestamp().timestamp() > nowMs + CLOCK_SKEW_MS
        && nowMs - oldest.lastModifiedMs() > config.retentionMs();
  }

  /** Returns the number of segments that lie entirely below the log start offset. */
  static int countBelowLogStart(LogSegment[] segments, long logStartOffset) {
    int count = 0;
    while (count + 1 < segments.length && segments[count + 1].baseOffset() <= logStartOffset) {
      count++;
    }
    return count;
  }

  private int breachingCount() {
    return Math.max(countByAge(), countBySize());
  }

  private int countByAge() {
    int count = 0;
    while (retentionMs >= 0
        && count < segments.length
        && nowMs - timestampMs(segments[count]) > retentionMs
        && !isEmptyActiveSegment(count)) {
      count++;
    }
    return count;
  }

  /**
   * A timestamp in the future does not keep a segment on the disk if the store keeps its records.
   */
  private long timestampMs(LogSegment segment) {
    long largestMs = segment.largestTimestampMs();
    return tiering.copies() && largestMs > nowMs ? segment.lastModifiedMs() : largestMs;
  }

  /** Returns true for an empty active segment, which never breaches retention. */
  private boolean isEmptyActiveSegment(int index) {
    return index == segments.length - 1 && segments[index].sizeInBytes() == 0;
  }

  private int countBySize() {
    if (retentionBytes < 0) {
      return 0;
    }
    long excess = view.sizeInBytes() - retentionBytes;
    int count = 0;
    // Empty segments left by compaction count as deletable, so that they do not block later ones.
    while (count < segments.length
        && excess - segments[count].sizeInBytes() >= 0
        && !isEmptyActiveSegment(count)) {
      excess -= segments[count].sizeInBytes();
      count++;
    }
    return count;
  }

  private long endOffsetOf(int index) {
    return index + 1 < segments.length ? segments[index + 1].baseOffset() : view.logEndOffset();
  }
}
