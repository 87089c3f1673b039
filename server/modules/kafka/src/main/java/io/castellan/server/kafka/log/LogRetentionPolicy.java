package io.castellan.server.kafka.log;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.segment.LogSegment;

/**
 * Decides how many of a log's oldest segments can be deleted. {@link PartitionLog} does the
 * deletion.
 *
 * <p>A segment is deletable only if it lies entirely below the high watermark. Without {@code
 * cleanup.policy=delete}, age and size are ignored, but segments below the log start offset are
 * still deleted.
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

  private LogRetentionPolicy() {}

  /**
   * Returns the number of oldest segments to delete. This includes the active segment only if it
   * also breaches retention.
   */
  static int deletableCount(
      LogSegment[] segments,
      TopicConfig config,
      long logStartOffset,
      long highWatermark,
      long logEndOffset,
      long nowMs) {
    int count = countBelowLogStart(segments, logStartOffset);
    if (config.delete()) {
      count = Math.max(count, countByAge(segments, config, nowMs));
      count = Math.max(count, countBySize(segments, config));
    }
    while (count > 0 && endOffsetOf(segments, count - 1, logEndOffset) > highWatermark) {
      count--;
    }
    return count;
  }

  /**
   * Returns, for logging, the reason why the oldest {@code count} segments are deleted: the log
   * start offset, {@code retention.ms} or {@code retention.bytes}.
   */
  static String deletionReason(
      LogSegment[] segments, int count, TopicConfig config, long logStartOffset, long nowMs) {
    if (countBelowLogStart(segments, logStartOffset) >= count) {
      return REASON_BELOW_LOG_START;
    }
    return countByAge(segments, config, nowMs) >= count
        ? "retention.ms=" + config.retentionMs()
        : "retention.bytes=" + config.retentionBytes();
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

  private static int countByAge(LogSegment[] segments, TopicConfig config, long nowMs) {
    if (config.retentionMs() < 0) {
      return 0;
    }
    int count = 0;
    while (count < segments.length
        && nowMs - segments[count].largestTimestampMs() > config.retentionMs()
        && !isEmptyActiveSegment(segments, count)) {
      count++;
    }
    return count;
  }

  /** Returns true for an empty active segment, which never breaches retention. */
  private static boolean isEmptyActiveSegment(LogSegment[] segments, int index) {
    return index == segments.length - 1 && segments[index].sizeInBytes() == 0;
  }

  private static int countBySize(LogSegment[] segments, TopicConfig config) {
    if (config.retentionBytes() < 0) {
      return 0;
    }
    long excess = -config.retentionBytes();
    for (LogSegment segment : segments) {
      excess += segment.sizeInBytes();
    }
    int count = 0;
    // Empty segments left by compaction count as deletable, so that they do not block later ones.
    while (count < segments.length
        && excess - segments[count].sizeInBytes() >= 0
        && !isEmptyActiveSegment(segments, count)) {
      excess -= segments[count].sizeInBytes();
      count++;
    }
    return count;
  }

  private static long endOffsetOf(LogSegment[] segments, int index, long logEndOffset) {
    return index + 1 < segments.length ? segments[index + 1].baseOffset() : logEndOffset;
  }
}
