package io.castellan.server.kafka.log.segment;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Builds a replacement for a segment whose files were deleted or corrupted while the log is open.
 * Runs on the log's lane.
 *
 * <p>The replacement is a new {@link LogSegment}, so readers of the old one are unaffected. It is
 * built under temporary names that startup deletes, and its log file is renamed last. A failure
 * therefore leaves the old segment in use, and the next check detects the problem again.
 */
public final class LogSegmentRepairer {
  private static final String SUFFIX = ".repair" + SegmentFiles.DELETED;

  /**
   * The result of copying a damaged segment's valid batches into a new segment.
   *
   * @param lostFrom the first offset that was lost, or -1 if every batch was copied
   */
  public record Result(LogSegment segment, long lostFrom) {}

  /**
   * The end of a sequence of valid batches: the file position and the offset that follow the last
   * one.
   */
  record ValidRangeEnd(int position, long offset) {}

  /** A sequence of valid batches, and the offset at which the log continues after it. */
  public record Range(int from, int until, long endOffset, long nextOffset) {}

  /** Supplies the batches that take the place of lost ones. */
  public interface GapFiller {
    /** Returns batches for the offsets that were lost after a range. Called for each, in order. */
    ByteBuf fillAfter(List<Range> ranges, int index);
  }

  private LogSegmentRepairer() {}

  /** Rebuilds the indexes from the log file, which is not modified. */
  public static LogSegment reindex(LogSegment old, int indexIntervalBytes) {
    return install(old, old.path(), old.sizeInBytes(), indexIntervalBytes);
  }

  /**
   * Copies a segment's valid batches into a new file. This works even if the segment file was
   * deleted, as long as it is still open.
   *
   * @param endOffset the offset after the segment
   * @param onLoss receives the first lost offset before the corrupt file is replaced
   */
  public static Result copy(
      LogSegment old,
      long endOffset,
      int indexIntervalBytes,
      LongConsumer onLoss,
      GapFiller filler) {
    List<Range> ranges = new ArrayList<>();
    long lostFrom = -1;
    int size = old.sizeInBytes();
    int bytesOnDisk = old.bytesOnDisk();
    long offset = old.baseOffset();
    for (int from = 0; from >= 0 && from < size; ) {
      ValidRangeEnd end =
          scanValid(
              SegmentBatchHeaderCursor.threadLocalForRecovery()
                  .reset(old.path(), old.channel(), from, bytesOnDisk),
              offset,
              endOffset,
              size);
      offset = end.offset;
      if (from > 0 && end.position > from) {
        Range previous = ranges.remove(ranges.size() - 1);
        ranges.add(
            new Range(previous.from, previous.until, previous.endOffset, baseOffsetAt(old, from)));
      }
      if (from == 0 || end.position > from) {
        ranges.add(
            new Range(from, end.position, offset, end.position == size ? offset : endOffset));
      }
      if (end.position < size && lostFrom < 0) {
        lostFrom = offset;
        onLoss.accept(lostFrom);
      }
      from =
          end.position == size
              ? size
              : (int) SegmentTornWriteDetector.findValidBatchAfter(old, end.position, offset);
    }
    return new Result(rewrite(old, ranges, indexIntervalBytes, filler), lostFrom);
  }

  private static long baseOffsetAt(LogSegment segment, int position) {
    SegmentBatchHeaderCursor cursor = segment.cursor(position, segment.sizeInBytes());
    try {
      cursor.next();
      return cursor.baseOffset();
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(segment.path(), position, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Builds a replacement from ranges of a segment and the batches that fill the gaps after them.
   */
  public static LogSegment rewrite(
      LogSegment old, List<Range> ranges, int indexIntervalBytes, GapFiller filler) {
    Path copy = old.path().resolveSibling(old.path().getFileName() + SUFFIX);
    try {
      int bytes;
      try (FileChannel to =
          FileChannel.open(
              copy,
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.WRITE)) {
        for (int i = 0; i < ranges.size(); i++) {
          transfer(old, ranges.get(i).from, ranges.get(i).until, to);
          for (ByteBuffer fill = filler.fillAfter(ranges, i).nioBuffer(); fill.hasRemaining(); ) {
            to.write(fill);
          }
        }
        bytes = (int) to.position();
      } catch (IOException e) {
        throw StorageException.failed("write", copy, e);
      }
      return install(old, copy, bytes, indexIntervalBytes);
    } finally {
      SegmentFiles.delete(copy);
    }
  }

  /**
   * Advances a cursor over batches with valid CRCs and ascending offsets.
   *
   * @param offset the lowest valid offset for the first batch
   * @param endOffset an exclusive upper bound on offsets, needed because the CRC does not cover the
   *     base offset
   * @param stopPosition the scan ends at the first batch boundary at or after this position
   */
  static ValidRangeEnd scanValid(
      SegmentBatchHeaderCursor cursor, long offset, long endOffset, int stopPosition) {
    int position = cursor.position();
    long next = offset;
    try {
      while (position < stopPosition
          && cursor.next()
          && cursor.baseOffset() >= next
          && cursor.lastOffset() >= next
          && cursor.lastOffset() < endOffset) {
        cursor.ensureValid();
        position = cursor.end();
        next = cursor.lastOffset() + 1;
      }
    } catch (InvalidRecordException e) {
      return new ValidRangeEnd(position, next);
    }
    return new ValidRangeEnd(position, next);
  }

  private static void transfer(LogSegment old, int from, int until, FileChannel to)
      throws IOException {
    for (long position = from; position < until; ) {
      long transferred = old.channel().transferTo(position, until - position, to);
      if (transferred <= 0) {
        throw new EOFException("unexpected end of file " + old.path() + " at position " + position);
      }
      position += transferred;
    }
  }

  private static LogSegment install(
      LogSegment old, Path logFile, int bytes, int indexIntervalBytes) {
    LogSegment replacement = old.replacement(logFile, bytes, SUFFIX);
    List<Path> temporary = replacement.indexes().files();
    boolean installed = false;
    try {
      temporary.forEach(SegmentFiles::delete);
      index(replacement, indexIntervalBytes);
      old.txnIndex().all().forEach(replacement.txnIndex()::append);
      replacement.seal();
      replacement.fsyncWithIndexes();
      replacement.renameToFinalNames();
      installed = true;
      return replacement;
    } finally {
      if (!installed) {
        replacement.release();
        temporary.forEach(SegmentFiles::delete);
      }
    }
  }

  private static void index(LogSegment segment, int indexIntervalBytes) {
    SegmentBatchHeaderCursor cursor = segment.cursor(0, segment.sizeInBytes());
    try {
      while (cursor.next()) {
        long last = cursor.lastOffset();
        segment.updateIndexes(
            cursor.position(),
            cursor.sizeInBytes(),
            last,
            new RecordTimestampAndOffset(cursor.maxTimestamp(), last),
            indexIntervalBytes);
      }
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(segment.path(), e.position(), String.valueOf(e.getMessage()));
    }
  }
}
