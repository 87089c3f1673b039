package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.LogSegmentRepairer;
import io.castellan.server.kafka.log.segment.LogSegmentRepairer.Range;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentTornWriteDetector;
import io.castellan.server.logs.Fragments;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.RecordLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.LongToIntFunction;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the damage in a segment of the AMQP server, and writes a segment with all that is left.
 * Many queues share such a log, so neither it nor one of its batches is given up as a whole.
 */
final class SegmentSalvage {
  private static final Logger log = LoggerFactory.getLogger(SegmentSalvage.class);

  /** The end offset of the last segment during recovery. */
  static final long UNKNOWN_END = Long.MAX_VALUE;

  private final LogSegment segment;
  private final int size;
  private final long endOffset;
  private final boolean dense;

  /**
   * The runs of valid batches. There is damage between two, and the last is empty if it reaches the
   * end.
   */
  private final List<Range> ranges = new ArrayList<>();

  /** Reads a segment up to a position, at which it should have reached an offset. */
  SegmentSalvage(TopicPartition partition, LogSegment segment, int size, long endOffset) {
    this.segment = segment;
    this.size = size;
    this.endOffset = endOffset;
    dense = LogCluster.isDense(partition.topic());
    for (Range run = scan(0, segment.baseOffset()); ; ) {
      if (run.until() == size
          && (!dense || endOffset == UNKNOWN_END || run.endOffset() == endOffset)) {
        ranges.add(run);
        return;
      }
      int position = resume(run);
      long offset = position == size ? endOffset : baseOffsetAt(position);
      ranges.add(new Range(run.from(), run.until(), run.endOffset(), offset));
      run = scan(position, offset);
    }
  }

  private Range scan(int from, long firstOffset) {
    SegmentBatchHeaderCursor cursor =
        SegmentBatchHeaderCursor.threadLocalForRecovery()
            .reset(segment.path(), segment.channel(), from, size);
    int position = from;
    long next = firstOffset;
    while (nextIsValid(cursor)
        && (cursor.baseOffset() == next || (!dense && followsGap(cursor, next)))) {
      position = cursor.end();
      next = cursor.lastOffset() + 1;
    }
    return new Range(from, position, next, next);
  }

  private boolean nextIsValid(SegmentBatchHeaderCursor cursor) {
    try {
      if (!cursor.next()) {
        return false;
      }
      cursor.ensureValid();
      return cursor.lastOffset() < endOffset;
    } catch (InvalidRecordException e) {
      return false;
    }
  }

  /**
   * No checksum covers a base offset, so one that jumps is believed only if what follows agrees. In
   * a compacted log, so does a batch whose length was never written.
   */
  private boolean followsGap(SegmentBatchHeaderCursor batch, long expected) {
    return batch.baseOffset() > expected
        && (size - batch.end() < Long.BYTES
            ? !dense || endOffset != UNKNOWN_END
            : baseOffsetAt(batch.end()) > batch.lastOffset()
                || (!dense && UnflushedPageLossDetector.hasZeroLength(segment, batch.end())));
  }

  /** Returns the position of the first valid batch after a run, or the segment's size. */
  private int resume(Range run) {
    SegmentBatchHeaderCursor cursor = segment.cursor(run.until(), size);
    if (nextIsValid(cursor) && followsGap(cursor, run.endOffset())) {
      return run.until();
    }
    for (int position = run.until(); ; ) {
      position =
          (int) SegmentTornWriteDetector.findValidBatchAfter(segment, position, run.endOffset());
      if (position < 0 || position >= size) {
        return size;
      } else if (baseOffsetAt(position) <= furthestOffset(run, position)) {
        return position;
      }
    }
  }

  /**
   * A message may contain what looks like a batch or a fragment, but hardly one with a possible
   * offset.
   */
  private long furthestOffset(Range run, int position) {
    return dense
        ? Math.min(
            endOffset - 1, run.endOffset() + (position - run.until()) / RecordBatch.HEADER_SIZE)
        : endOffset - 1;
  }

  private long baseOffsetAt(int position) {
    return UnflushedPageLossDetector.read(segment, position, Long.BYTES).getLong();
  }

  boolean isDamaged() {
    return ranges.size() > 1;
  }

  long firstLostOffset() {
    return ranges.get(0).endOffset();
  }

  /** Returns whether the damage is what a crash leaves of a write, which recovery truncates. */
  boolean isTorn(boolean hostCrashed) {
    int position = ranges.get(0).until();
    boolean atEnd = ranges.get(1).from() == size;
    return ((hostCrashed || atEnd) && UnflushedPageLossDetector.hasLostPages(segment, position))
        || (hostCrashed && atEnd && !dense && UnflushedPageLossDetector.hasLostLastSector(segment))
        || (atEnd
            && !hasWholeBatch(position)
            && UnflushedPageLossDetector.isPartialBatch(segment, position));
  }

  private boolean hasWholeBatch(int position) {
    try {
      return segment.cursor(position, size).next();
    } catch (InvalidRecordException e) {
      return false;
    }
  }

  /** Replaces the segment's files, and returns the new segment. */
  LogSegment rewrite(int indexIntervalBytes, LongToIntFunction epochs) {
    LogSegment salvaged =
        LogSegmentRepairer.rewrite(
            segment,
            ranges,
            indexIntervalBytes,
            (all, i) ->
                i + 1 == all.size()
                    ? Unpooled.EMPTY_BUFFER
                    : fill(all.get(i), all.get(i + 1).from(), epochs));
    log.error(
        "A log of the AMQP server is damaged; kept all that is intact. If another replica is in sync, the rest is copied from there. Check the disk file={} position={} offset={}",
        segment.path(),
        ranges.get(0).until(),
        firstLostOffset());
    return salvaged;
  }

  /** Returns the batches that replace the bytes between a run and a position. */
  private ByteBuf fill(Range run, int until, LongToIntFunction epochs) {
    ByteBuf damaged =
        Unpooled.wrappedBuffer(
            UnflushedPageLossDetector.read(segment, run.until(), until - run.until()));
    long first = run.endOffset();
    long end = run.nextOffset();
    // Of a compacted log, the length as it was found is still needed below.
    ByteBuf restored = dense ? damaged : damaged.copy();
    if (first < end && restoreHeader(restored, first, epochs.applyAsInt(first))) {
      return restored;
    }
    if (!dense) {
      return fillCompacted(damaged, first, end, epochs);
    }
    NavigableMap<Long, byte[]> values =
        Fragments.salvage(damaged, first, Math.min(end, furthestOffset(run, until) + 1));
    if (end == UNKNOWN_END) {
      end =
          !values.isEmpty() ? values.lastKey() + 1 : hasWholeBatch(run.until()) ? first + 1 : first;
    }

    ByteBuf batches = Unpooled.buffer();
    for (long offset = first; offset < end; offset++) {
      new RecordBatchBuilder(batches)
          .baseOffset(offset)
          .leaderEpoch(epochs.applyAsInt(offset))
          .append(
              segment.createdMs(), null, values.getOrDefault(offset, new byte[] {Fragments.LOST}))
          .finish();
    }
    return batches;
  }

  private ByteBuf fillCompacted(ByteBuf damaged, long first, long end, LongToIntFunction epochs) {
    ByteBuf batches = Unpooled.buffer();
    for (RecordLog.Entry entry : RecordCopies.restore(damaged, first, end)) {
      new RecordBatchBuilder(batches)
          .baseOffset(entry.offset())
          .leaderEpoch(epochs.applyAsInt(entry.offset()))
          .append(segment.createdMs(), entry.key(), entry.value(), RecordCopies.headers(entry))
          .finish();
    }
    return batches;
  }

  /** Rewrites the fields before a batch's checksum, and returns whether it is then valid. */
  private static boolean restoreHeader(ByteBuf batch, long offset, int epoch) {
    int bytes = batch.readableBytes();
    if (bytes < RecordBatch.HEADER_SIZE) {
      return false;
    }
    batch
        .writerIndex(0)
        .writeLong(offset)
        .writeInt(bytes - RecordBatch.LOG_OVERHEAD)
        .writeInt(epoch)
        .writeByte(RecordBatch.MAGIC)
        .writerIndex(bytes);
    CRC32C crc = new CRC32C();
    crc.update(
        batch.nioBuffer(RecordBatch.ATTRIBUTES_OFFSET, bytes - RecordBatch.ATTRIBUTES_OFFSET));
    return (int) crc.getValue() == batch.getInt(RecordBatch.CRC_OFFSET);
  }
}
