package io.castellan.server.kafka.log;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.LogSegmentRepairer;
import io.castellan.server.kafka.log.segment.PostRecoverySegmentCrcCheck;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.Unpooled;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Repairs an open log after its files were deleted externally or a {@link
 * PostRecoverySegmentCrcCheck} found corruption. Runs on the log's lane.
 *
 * <p>A deleted active segment that is still open is copied back from its file descriptor, because
 * appends may have been acknowledged since the deletion. Any other deleted segment is dropped,
 * which frees the disk space as the operator intended. Offsets are never reused: the log end offset
 * is unchanged, and consumers skip the gap as they skip one left by compaction.
 */
final class PartitionLogRepairer {
  private static final Logger log = LoggerFactory.getLogger(PartitionLogRepairer.class);

  private final PartitionLog partitionLog;
  private final TopicPartition partition;
  private final Path directory;
  private final LogSegments segments;
  private final TopicConfig config;
  private final PartitionLogEventListener owner;
  private final long endOffset;
  private final Runnable publish;

  /**
   * Creates a repairer for one log.
   *
   * @param publish makes the changed segment list visible to readers
   */
  PartitionLogRepairer(
      PartitionLog partitionLog,
      LogSegments segments,
      PartitionLogEventListener owner,
      Runnable publish) {
    this.partitionLog = partitionLog;
    this.partition = partitionLog.topicPartition();
    this.directory = partitionLog.directory();
    this.config = partitionLog.config();
    this.endOffset = partitionLog.logEndOffset();
    this.segments = segments;
    this.owner = owner;
    this.publish = publish;
  }

  /**
   * Repairs all segments. After a {@link StorageException}, the segment list is consistent and the
   * repair can be retried.
   */
  void run() {
    if (!owner.allowsRepair()) {
      throw StorageException.failed(
          "find the files of", directory, new NoSuchFileException(directory.toString()));
    }
    if (!Files.isDirectory(directory)) {
      DurableFileOps.createDirectory(directory);
      warn(
          "Partition directory was deleted while the server was running; created it again",
          "directory={}",
          directory);
    }
    RecoveryMark.delete(directory);

    LogSegment active = segments.active();
    if (active.sizeInBytes() > 0 && !active.isOpen() && active.isLogMissing()) {
      // The active segment's file has been deleted. Roll before dropping that segment, so that the
      // new segment's file name preserves the log end offset.
      segments.add(endOffset, config, active.createdMs());
      publish.run();
    }
    for (LogSegment segment : segments.array()) {
      repair(segment);
    }
  }

  /** Salvages the segment that should have an offset, if it is damaged. */
  void salvage(long offset) {
    LogSegment segment = segments.floor(offset);
    SegmentSalvage salvage =
        new SegmentSalvage(
            partition, segment, segment.sizeInBytes(), segments.endOffsetOf(segment, endOffset));
    if (salvage.isDamaged()) {
      owner.onRecordsLost(salvage.firstLostOffset());
      RecoveryMark.delete(directory);
      replace(
          segment,
          salvage.rewrite(config.indexIntervalBytes(), partitionLog.view()::leaderEpochForOffset));
    }
  }

  private void repair(LogSegment segment) {
    boolean missing = segment.isLogMissing();
    PostRecoverySegmentCrcCheck verification = segment.verification();
    if (missing && segment != segments.active()) {
      dropSegment(segment);
    } else if (missing || segment.isDamaged() || (verification != null && segment.needsReindex())) {
      copySegment(segment, missing);
    } else if (segment.isIndexMissing()) {
      replace(segment, LogSegmentRepairer.reindex(segment, config.indexIntervalBytes()));
      warn(
          "Index was deleted while the server was running; rebuilt it",
          "segment={}",
          segment.path());
    } else if (segment.needsReindex()) {
      replace(segment, LogSegmentRepairer.reindex(segment, config.indexIntervalBytes()));
      warn("Index is damaged; rebuilt it", "file={}", String.valueOf(segment.damagedIndex()));
    }
  }

  private void dropSegment(LogSegment segment) {
    long nextOffset = segments.endOffsetOf(segment, endOffset);
    if (segment.sizeInBytes() > 0) {
      owner.onRecordsLost(segment.baseOffset());
    }
    LogSegment kept =
        segment == segments.first() ? keepLogStart(segment) : keepMarkers(segment, nextOffset);
    segments.substitute(segment, kept);
    publish.run();
    segment.releaseByOwner();
    warn(
        Fault.SEGMENT_DELETED.text(),
        "file={} fromOffset={} untilOffset={}",
        segment.path(),
        segment.baseOffset(),
        nextOffset);
    if (kept == null) {
      segment.deleteFiles();
    }
  }

  /**
   * Returns an empty segment in place of a damaged first one, or null. If the log start offset
   * rose, the consumers at the damage would be out of range, and by default skip to the log's end.
   */
  private @Nullable LogSegment keepLogStart(LogSegment deleted) {
    if (!deleted.hasFailedRead() || config.tiering().enabled()) {
      return null;
    }
    LogSegment kept =
        LogSegmentRepairer.rewrite(
            deleted,
            List.of(),
            config.indexIntervalBytes(),
            (ranges, index) -> Unpooled.EMPTY_BUFFER);
    // Retention goes by this time.
    kept.setLastModifiedMs(Math.max(deleted.maxTimestamp().timestamp(), 0));
    return kept;
  }

  /**
   * Returns a segment of only the markers of a deleted one, or null if they end no transaction of
   * an earlier segment.
   */
  private @Nullable LogSegment keepMarkers(LogSegment deleted, long nextOffset) {
    GapMarkers markers = new GapMarkers(partitionLog, segments.array(), deleted);
    if (!markers.startsInTransaction()) {
      return null;
    }
    var nothing = new LogSegmentRepairer.Range(0, 0, deleted.baseOffset(), nextOffset);
    LogSegment kept =
        LogSegmentRepairer.rewrite(deleted, List.of(nothing), config.indexIntervalBytes(), markers);
    // Retention goes by this time, because the markers have no timestamp.
    kept.setLastModifiedMs(segments.floor(deleted.baseOffset() - 1).largestTimestampMs());
    return kept;
  }

  private void copySegment(LogSegment segment, boolean missing) {
    long nextOffset = segments.endOffsetOf(segment, endOffset);
    if ((segment.isDamaged() || segment.hasFailedRead())
        && segment == segments.active()
        && segment.baseOffset() < endOffset) {
      // Roll a new segment before the repair. The repair may drop the last batch, and the new
      // segment keeps the log end offset from moving back.
      segments.add(endOffset, config, segment.createdMs());
      publish.run();
    }
    LogSegmentRepairer.Result copied =
        LogSegmentRepairer.copy(
            segment,
            nextOffset,
            config.indexIntervalBytes(),
            owner::onRecordsLost,
            new GapMarkers(partitionLog, segments.array(), segment));
    if (copied.lostFrom() >= 0) {
      owner
          .logger()
          .log(
              log,
              Level.ERROR,
              "Removed damaged record batches from a segment and kept the rest. The disk lost"
                  + " unflushed writes, for example in a forced volume detach or a snapshot"
                  + " restore",
              partition,
              "file={} firstLostOffset={} bytes={}",
              segment.path(),
              copied.lostFrom(),
              segment.sizeInBytes() - copied.segment().sizeInBytes());
    }
    replace(segment, copied.segment());
    if (missing) {
      warn(
          "Active segment was deleted while the server was running; restored it from the open file",
          "file={} bytes={}",
          segment.path(),
          copied.segment().sizeInBytes());
    }
  }

  private void replace(LogSegment old, LogSegment replacement) {
    segments.substitute(old, replacement);
    publish.run();
    old.releaseByOwner();
  }

  private void warn(String message, String format, Object... values) {
    owner.logger().log(log, Level.WARN, message, partition, format, values);
  }
}
