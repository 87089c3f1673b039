package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentTimestampSearch;
import io.castellan.server.kafka.log.segment.TimeIndex;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.objectstore.DamageException;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds offsets and timestamps in a remote segment. Thread-safe.
 *
 * <p>An index entry is only a hint: it is used if the batch that it points to confirms it.
 */
final class SegmentReader {
  private static final int OFFSET_ENTRY_BYTES = 8;

  /** What a read is expected to return at most, for the size of its read-ahead. */
  private static final int TYPICAL_READ_BYTES = 1 << 20;

  private final SegmentCache cache;
  private final ReadAhead readAhead;

  SegmentReader(SegmentCache cache, ReadAhead readAhead) {
    this.cache = cache;
    this.readAhead = readAhead;
  }

  RemoteRead read(
      RemoteSegment metadata,
      long offset,
      int maxBytes,
      boolean minOneBatch,
      long maxOffset,
      Iterable<RemoteSegment> following)
      throws IOException {
    if (offset > metadata.endOffset() || offset >= maxOffset || (maxBytes <= 0 && !minOneBatch)) {
      return new RemoteRead(null, offset);
    }
    SegmentCache.Segment segment = cache.get(metadata);
    ReadAhead.Mark mark = readAhead.find(metadata.partition(), offset);
    long readBytes = mark == null ? 0 : mark.readBytes();
    try (BatchScanner scanner =
        mark != null && mark.segment().equals(metadata.id())
            ? new BatchScanner(segment, mark.position(), offset)
            : seek(segment, offset)) {
      int expected = Math.max(0, Math.min(maxBytes, TYPICAL_READ_BYTES));
      readAhead.start(segment, scanner.end(), readBytes + expected, following);
      if (!skipTo(scanner, offset)) {
        return new RemoteRead(null, Math.min(metadata.endOffset() + 1, maxOffset));
      }
      SegmentBatchHeaderCursor batch = scanner.batch();
      if (batch.baseOffset() >= maxOffset) {
        return new RemoteRead(null, maxOffset);
      }
      if (batch.lastOffset() >= maxOffset || (batch.sizeInBytes() > maxBytes && !minOneBatch)) {
        return new RemoteRead(null, offset);
      }
      int start = scanner.end() - batch.sizeInBytes();
      int end;
      long nextOffset;
      do {
        end = scanner.end();
        nextOffset = batch.lastOffset() + 1;
      } while (tryNext(scanner, Math.max(0, maxBytes) - (end - start))
          && batch.lastOffset() < maxOffset);
      readAhead.mark(
          metadata.partition(),
          nextOffset,
          new ReadAhead.Mark(metadata.id(), end, readBytes + end - start));
      return new RemoteRead(scanner.take(start, end - start), nextOffset);
    }
  }

  private static boolean tryNext(BatchScanner scanner, int maxBytes) {
    try {
      return maxBytes > 0 && scanner.continuesInFile() && scanner.next(maxBytes);
    } catch (IOException e) {
      // The batches so far are good. The read that starts at this one reports the failure.
      return false;
    }
  }

  @Nullable TimestampAndOffset findTimestamp(
      RemoteSegment metadata, long timestamp, long fromOffset) throws IOException {
    if (fromOffset > metadata.endOffset()) {
      return null;
    }
    SegmentCache.Segment segment = cache.get(metadata);
    long start = Math.max(fromOffset, offsetBefore(segment, timestamp));
    try (BatchScanner scanner = seek(segment, start)) {
      SegmentBatchHeaderCursor batch = scanner.batch();
      while (scanner.next()) {
        if (batch.maxTimestamp() >= timestamp && batch.lastOffset() >= fromOffset) {
          TimestampAndOffset found =
              SegmentTimestampSearch.findInBatch(batch, timestamp, fromOffset);
          if (found != null) {
            return found;
          }
        }
      }
      return null;
    } catch (InvalidRecordException | StorageException e) {
      throw new IOException(
          "Cannot read the records of remote segment " + metadata.id() + ": " + e.getMessage(), e);
    }
  }

  /** Returns an offset before which all timestamps are smaller than the given one. */
  private static long offsetBefore(SegmentCache.Segment segment, long timestamp)
      throws IOException {
    long startOffset = segment.metadata.startOffset();
    ByteBuffer entry;
    try (DiskCache.Handle index = segment.openIndex(IndexType.TIMESTAMP)) {
      if (index == null) {
        return startOffset;
      }
      int slot = lastMatch(index, TimeIndex.ENTRY_BYTES, each -> each.getLong() < timestamp);
      if (slot < 0) {
        return startOffset;
      }
      entry = index.read(slot * TimeIndex.ENTRY_BYTES, TimeIndex.ENTRY_BYTES);
    }
    long offset = startOffset + entry.getInt(Long.BYTES);
    try (BatchScanner scanner = seek(segment, offset)) {
      if (skipTo(scanner, offset) && scanner.batch().maxTimestamp() == entry.getLong(0)) {
        return offset;
      }
    }
    segment.discardIndex(IndexType.TIMESTAMP);
    return startOffset;
  }

  /** Advances to the first batch whose last offset is at least the given one, if there is one. */
  private static boolean skipTo(BatchScanner scanner, long offset) throws IOException {
    while (scanner.next()) {
      if (scanner.batch().lastOffset() >= offset) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns a scanner that has yet to reach an offset. Unless it is at the start of the log, it has
   * read a batch that ends below the offset, against which the next one is checked.
   */
  private static BatchScanner seek(SegmentCache.Segment segment, long offset) throws IOException {
    long startOffset = segment.metadata.startOffset();
    try (DiskCache.Handle index =
        offset > startOffset ? segment.openIndex(IndexType.OFFSET) : null) {
      if (index != null) {
        int slot =
            lastMatch(index, OFFSET_ENTRY_BYTES, entry -> startOffset + entry.getInt() < offset);
        for (int step = 1; slot >= 0; slot -= step, step *= 2) {
          int position =
              index.read(slot * OFFSET_ENTRY_BYTES + Integer.BYTES, Integer.BYTES).getInt();
          BatchScanner scanner = tryPosition(segment, position, offset);
          if (scanner != null) {
            return scanner;
          }
          segment.discardIndex(IndexType.OFFSET);
        }
      }
    }
    return new BatchScanner(segment, 0, startOffset);
  }

  private static @Nullable BatchScanner tryPosition(
      SegmentCache.Segment segment, int position, long offset) throws IOException {
    if (position < 0 || position >= segment.metadata.sizeBytes()) {
      return null;
    }
    BatchScanner scanner = new BatchScanner(segment, position, segment.metadata.startOffset());
    boolean usable = false;
    try {
      usable = scanner.next() && scanner.batch().lastOffset() < offset;
    } catch (DamageException e) {
      // If it is the log that is damaged, the scan from an earlier entry fails there too.
    } finally {
      if (!usable) {
        scanner.close();
      }
    }
    return usable ? scanner : null;
  }

  /** Returns the last entry that passes a test which the first entries pass, or -1 if none does. */
  private static int lastMatch(DiskCache.Handle index, int entryBytes, Predicate<ByteBuffer> test)
      throws IOException {
    int low = -1;
    int high = index.size() / entryBytes - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (test.test(index.read(middle * entryBytes, entryBytes))) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}
