package io.castellan.server.config;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.TimestampType;

/**
 * The topic config that applies to a log. Immutable; a config change replaces the instance.
 *
 * @param cleanupDelete whether {@code cleanup.policy} contains {@code delete}
 * @param cleanupCompact whether {@code cleanup.policy} contains {@code compact}, so that every
 *     record needs a key
 * @param deleteRetentionMs how long a tombstone is retained after the first compaction that sees it
 * @param minCleanableDirtyRatio the dirty ratio above which the log is compacted
 * @param minCompactionLagMs the minimum age of a record before it is compacted
 * @param maxCompactionLagMs the record age after which compaction is due
 * @param compressionType the codec for stored batches; {@code producer} keeps the producer's codec
 * @param segmentBytes the maximum segment size
 * @param segmentMs the age of its first record at which a segment rolls
 * @param segmentJitterMs the maximum random amount subtracted from {@code segmentMs}, so that
 *     partitions do not all roll at once
 * @param segmentIndexBytes the maximum index size; a full index rolls the segment
 * @param indexIntervalBytes the minimum number of log bytes between index entries
 * @param maxMessageBytes the maximum batch size after compression
 * @param retentionBytes the size limit of a partition, or -1 for none
 * @param retentionMs the age after which records may be deleted, or -1 for no limit
 * @param flushMessages the number of unflushed records at which an append fsyncs
 * @param flushMs the time after which unflushed records are fsynced
 * @param fileDeleteDelayMs the delay between renaming a file for deletion and deleting it
 * @param timestampType CreateTime or LogAppendTime
 * @param timestampBeforeMaxMs how far a record timestamp may be behind the broker's clock
 * @param timestampAfterMaxMs how far a record timestamp may be ahead of the broker's clock
 * @param preallocate whether a new segment file is extended to its full size
 * @param minInsyncReplicas the minimum ISR size for {@code acks=all}
 * @param conversion the recompression and down-conversion config
 */
public record LogConfig(
    boolean cleanupDelete,
    boolean cleanupCompact,
    long deleteRetentionMs,
    double minCleanableDirtyRatio,
    long minCompactionLagMs,
    long maxCompactionLagMs,
    String compressionType,
    int segmentBytes,
    long segmentMs,
    long segmentJitterMs,
    int segmentIndexBytes,
    int indexIntervalBytes,
    int maxMessageBytes,
    long retentionBytes,
    long retentionMs,
    long flushMessages,
    long flushMs,
    long fileDeleteDelayMs,
    TimestampType timestampType,
    long timestampBeforeMaxMs,
    long timestampAfterMaxMs,
    boolean preallocate,
    int minInsyncReplicas,
    RecordConversion conversion) {

  /** The value of {@code compression.type} that keeps the producer's codec. */
  public static final String PRODUCER_COMPRESSION = "producer";

  /** Returns the initial size of a new segment file, or 0 without preallocation. */
  public int preallocatedBytes() {
    return preallocate ? segmentBytes : 0;
  }

  /** Creates a log config from a validated topic config. */
  public static LogConfig of(TopicConfig topic) {
    return new LogConfig(
        topic.delete(),
        topic.compact(),
        topic.deleteRetentionMs(),
        topic.minCleanableDirtyRatio(),
        topic.minCompactionLagMs(),
        topic.maxCompactionLagMs(),
        topic.compressionType(),
        topic.segmentBytes(),
        topic.segmentMs(),
        topic.segmentJitterMs(),
        topic.segmentIndexBytes(),
        topic.indexIntervalBytes(),
        topic.maxMessageBytes(),
        topic.retentionBytes(),
        topic.retentionMs(),
        topic.flushMessages(),
        topic.flushMs(),
        topic.fileDeleteDelayMs(),
        topic.logAppendTime() ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
        topic.timestampBeforeMaxMs(),
        topic.timestampAfterMaxMs(),
        topic.preallocate(),
        topic.minInsyncReplicas(),
        topic.conversion());
  }

  /**
   * Returns the codec in which to store a batch that the producer compressed with {@code
   * sourceCodec}.
   */
  public Compression targetCodec(Compression sourceCodec) {
    if (compressionType.equals(PRODUCER_COMPRESSION)) {
      return sourceCodec;
    }
    Compression configured = Compression.ofName(compressionType);
    return configured == null ? sourceCodec : configured;
  }

  /** Returns the broker's compression level for a codec (KIP-390). */
  public int levelOf(Compression codec) {
    return switch (codec) {
      case NONE, SNAPPY -> codec.defaultLevel();
      case GZIP -> conversion.gzipLevel();
      case LZ4 -> conversion.lz4Level();
      case ZSTD -> conversion.zstdLevel();
    };
  }

  /**
   * Returns the age at which a segment rolls. For a compacted log, {@code segment.ms} is capped at
   * {@code max.compaction.lag.ms} because the active segment is never compacted.
   */
  public long rollMs() {
    return cleanupCompact ? Math.min(segmentMs, maxCompactionLagMs) : segmentMs;
  }

  /** Returns true if the leader overwrites batch timestamps with the append time. */
  public boolean isLogAppendTime() {
    return timestampType == TimestampType.LOG_APPEND_TIME;
  }
}
