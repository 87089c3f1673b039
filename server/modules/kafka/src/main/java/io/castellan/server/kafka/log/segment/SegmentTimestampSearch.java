package io.castellan.server.kafka.log.segment;

import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacyMessages;
import io.castellan.kafka.protocol.record.LegacyReader;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Searches a segment by timestamp, using the time index and then scanning the batches. The caller
 * must hold a reference to the segment.
 */
public final class SegmentTimestampSearch {
  private SegmentTimestampSearch() {}

  /**
   * Finds the first record at or above an offset whose timestamp is at or after the given one.
   *
   * @param endPosition the end of the visible range
   * @return the record's timestamp, offset and leader epoch, or null if there is none
   */
  public static @Nullable TimestampAndOffset find(
      LogSegment segment, long timestamp, long fromOffset, int endPosition) {
    RecordTimestampAndOffset before = segment.indexes().times().lookup(timestamp - 1);
    if (contradictsBatches(segment, before, endPosition)) {
      segment.onWrongEntry(segment.indexes().times());
      before = RecordTimestampAndOffset.NONE;
    }
    long start = Math.max(before.offset(), fromOffset);
    SegmentBatchHeaderCursor cursor =
        segment.findFrom(segment.positionOf(start), start, endPosition);
    if (cursor == null) {
      return null;
    }
    try {
      do {
        if (cursor.lastOffset() < segment.baseOffset()) {
          throw StorageException.corrupt(
              segment.path(), cursor.position(), "the batch's offset is before the segment");
        }
        if (cursor.maxTimestamp() >= timestamp && cursor.lastOffset() >= fromOffset) {
          TimestampAndOffset found = findInBatch(cursor, timestamp, fromOffset);
          if (found != null) {
            return found;
          }
        }
      } while (cursor.next());
      cursor.ensureAtEnd();
      return null;
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(segment.path(), e.position(), String.valueOf(e.getMessage()));
    }
  }

  /** Returns true if an intact batch at the entry's offset has another largest timestamp. */
  public static boolean contradictsBatches(
      LogSegment segment, RecordTimestampAndOffset entry, int endPosition) {
    if (entry.timestamp() < 0) {
      return entry.offset() >= 0;
    }
    try {
      SegmentBatchHeaderCursor cursor = segment.find(entry.offset(), endPosition);
      if (cursor == null) {
        // The entry may be of an append that the caller cannot see yet.
        return endPosition == segment.sizeInBytes();
      }
      if (cursor.maxTimestamp() == entry.timestamp() || cursor.magic() < RecordBatch.MAGIC) {
        return false;
      }
      cursor.ensureValid();
      return true;
    } catch (InvalidRecordException | StorageException e) {
      // A rebuild from unreadable batches would only take the log offline.
      return false;
    }
  }

  /**
   * Returns true if the last time index entry of a closed segment agrees with its batch and with
   * the segment's last batches. Retention deletes the segment by that entry.
   */
  static boolean endsWithMaxTimestamp(LogSegment segment) {
    if (segment.sizeInBytes() == 0) {
      return true;
    }
    RecordTimestampAndOffset last = segment.maxTimestamp();
    if (contradictsBatches(segment, last, segment.sizeInBytes())) {
      return false;
    }
    try {
      for (SegmentBatchHeaderCursor cursor = segment.cursorFromLastEntry(); cursor.next(); ) {
        if (cursor.maxTimestamp() > last.timestamp()) {
          cursor.ensureValid();
          return false;
        }
      }
      return true;
    } catch (InvalidRecordException e) {
      return true;
    }
  }

  /** Searches the records of the batch at the cursor, as {@link #find} does a segment. */
  public static @Nullable TimestampAndOffset findInBatch(
      SegmentBatchHeaderCursor cursor, long timestamp, long fromOffset)
      throws InvalidRecordException {
    if (cursor.magic() < RecordBatch.MAGIC) {
      return findInMessages(cursor.readBatch(), timestamp, fromOffset);
    }
    RecordBatch batch = new RecordBatch().wrap(cursor.readBatch(), 0);
    try (RecordReader reader = new RecordReader(RecordReader.Depth.SHAPE, 0)) {
      reader.open(batch);
      while (reader.next()) {
        if (reader.record().timestamp() >= timestamp && reader.record().offset() >= fromOffset) {
          return new TimestampAndOffset(
              reader.record().timestamp(), reader.record().offset(), batch.partitionLeaderEpoch());
        }
      }
    }
    return null;
  }

  private static @Nullable TimestampAndOffset findInMessages(
      ByteBuf entry, long timestamp, long fromOffset) throws InvalidRecordException {
    try (LegacyReader reader = new LegacyReader(Expansion.MAX_BYTES)) {
      reader.open(new LegacyMessages().wrap(entry, 0));
      while (reader.next()) {
        if (reader.record().timestamp() >= timestamp && reader.record().offset() >= fromOffset) {
          return new TimestampAndOffset(
              reader.record().timestamp(), reader.record().offset(), RecordBatch.NO_LEADER_EPOCH);
        }
      }
    }
    return null;
  }

  /**
   * Returns the segment's largest timestamp, from the last time index entry and the batches after
   * it.
   */
  static RecordTimestampAndOffset findMaxTimestamp(LogSegment segment) {
    RecordTimestampAndOffset largest = segment.indexes().times().last();
    SegmentBatchHeaderCursor cursor =
        segment.cursorFrom(Math.max(largest.offset(), segment.baseOffset()));
    try {
      while (cursor.next()) {
        if (cursor.maxTimestamp() > largest.timestamp()) {
          largest = new RecordTimestampAndOffset(cursor.maxTimestamp(), cursor.lastOffset());
        }
      }
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(segment.path(), e.position(), String.valueOf(e.getMessage()));
    }
    return largest;
  }
}
