package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.log.segment.SegmentTornWriteDetector;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A fingerprint (end offset, size and CRC) of the last batch in a closed log, or of the last batch
 * before a given offset. As in recovery, a partly written batch at the end is ignored.
 *
 * @param endOffset the offset after the batch, or the log's base offset if it has no batches
 * @param bytes the size of the batch, or 0 if there is none
 * @param checksum the CRC of the batch, or 0 if there is none
 */
public record LastRecordBatchChecksum(long endOffset, int bytes, int checksum) {

  /**
   * Returns true if the log in {@code otherDirectory} contains the last batch of the log in {@code
   * directory}. This is the case after a move between log directories was interrupted at its final
   * step. The two logs may have different segment boundaries.
   */
  public static boolean isPrefixOf(Path directory, Path otherDirectory) {
    LastRecordBatchChecksum tail = lastBatchBefore(Long.MAX_VALUE, directory);
    if (tail == null) {
      return false;
    }
    if (tail.bytes > 0) {
      return tail.equals(lastBatchBefore(tail.endOffset, otherDirectory));
    }
    LastRecordBatchChecksum otherTail = lastBatchBefore(Long.MAX_VALUE, otherDirectory);
    return otherTail != null && otherTail.endOffset >= tail.endOffset;
  }

  /** Returns the last batch that ends before an offset, or null if the log is corrupt there. */
  private static @Nullable LastRecordBatchChecksum lastBatchBefore(long offset, Path directory) {
    List<Path> files = TempSegmentFileCleaner.logFiles(directory);
    long emptyEndOffset = 0;
    for (int i = files.size() - 1; i >= 0; i--) {
      Path file = files.get(i);
      Long parsedOffset = SegmentFiles.offsetOf(String.valueOf(file.getFileName()));
      long baseOffset = parsedOffset == null ? 0 : parsedOffset;
      emptyEndOffset = i == files.size() - 1 ? baseOffset : emptyEndOffset;
      if (baseOffset >= offset) {
        continue;
      }
      LogSegment segment = LogSegment.open(file, baseOffset, 0);
      try {
        if (segment.sizeInBytes() > 0) {
          LastRecordBatchChecksum tail = lastBatchBefore(offset, segment);
          if (tail == null || tail.bytes > 0) {
            return tail;
          }
        }
      } finally {
        segment.release();
      }
    }
    return new LastRecordBatchChecksum(emptyEndOffset, 0, 0);
  }

  private static @Nullable LastRecordBatchChecksum lastBatchBefore(
      long offset, LogSegment segment) {
    int size = segment.sizeInBytes();
    SegmentBatchHeaderCursor cursor = segment.cursor(0, size);
    LastRecordBatchChecksum tail = new LastRecordBatchChecksum(segment.baseOffset(), 0, 0);
    int end;
    try {
      while (cursor.next()) {
        if (cursor.lastOffset() >= offset) {
          return tail;
        }
        tail =
            new LastRecordBatchChecksum(
                cursor.lastOffset() + 1,
                cursor.sizeInBytes(),
                cursor.readBatch().getInt(RecordBatch.CRC_OFFSET));
      }
      end = cursor.end();
    } catch (InvalidRecordException e) {
      end = cursor.position();
    }
    boolean valid =
        end == size
            || SegmentTornWriteDetector.findValidBatchAfter(segment, end, tail.endOffset) < 0;
    return valid ? tail : null;
  }
}
