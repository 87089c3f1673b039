package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the last batch of a closed log, or the last batch before some offset. A torn write at
 * the end is ignored, as in recovery.
 *
 * @param endOffset the offset after the batch, or the log's base offset if it has no batches
 * @param bytes the size of the batch, or 0 if there is none
 * @param checksum the CRC of the batch, or 0 if there is none
 */
public record LogTail(long endOffset, int bytes, int checksum) {

  /**
   * Returns true if the log in {@code other} contains the last batch of the log in {@code one}, as
   * after a move that was interrupted at its final step. Segment boundaries may differ.
   */
  public static boolean isWithin(Path one, Path other) {
    LogTail tail = before(Long.MAX_VALUE, one);
    if (tail == null) {
      return false;
    }
    if (tail.bytes > 0) {
      return tail.equals(before(tail.endOffset, other));
    }
    LogTail end = before(Long.MAX_VALUE, other);
    return end != null && end.endOffset >= tail.endOffset;
  }

  /** Returns the last batch that ends before an offset, or null if the log is corrupt there. */
  private static @Nullable LogTail before(long offset, Path directory) {
    List<Path> files = SegmentDirectory.logFiles(directory);
    long begin = 0;
    for (int i = files.size() - 1; i >= 0; i--) {
      Path file = files.get(i);
      Long named = SegmentFiles.offsetOf(String.valueOf(file.getFileName()));
      long baseOffset = named == null ? 0 : named;
      begin = i == files.size() - 1 ? baseOffset : begin;
      if (baseOffset >= offset) {
        continue;
      }
      Segment segment = Segment.open(file, baseOffset, 0);
      try {
        if (segment.sizeInBytes() > 0) {
          LogTail tail = before(offset, segment);
          if (tail == null || tail.bytes > 0) {
            return tail;
          }
        }
      } finally {
        segment.release();
      }
    }
    return new LogTail(begin, 0, 0);
  }

  private static @Nullable LogTail before(long offset, Segment segment) {
    int size = segment.sizeInBytes();
    BatchCursor cursor = segment.cursor(0, size);
    LogTail tail = new LogTail(segment.baseOffset(), 0, 0);
    int end;
    try {
      while (cursor.next()) {
        if (cursor.lastOffset() >= offset) {
          return tail;
        }
        tail =
            new LogTail(
                cursor.lastOffset() + 1,
                cursor.sizeInBytes(),
                cursor.readWhole().getInt(RecordBatch.CRC_OFFSET));
      }
      end = cursor.end();
    } catch (InvalidRecordException e) {
      end = cursor.position();
    }
    boolean sound = end == size || TornTail.findBatchAfter(segment, end, tail.endOffset) < 0;
    return sound ? tail : null;
  }
}
