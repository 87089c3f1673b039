package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A range of batches in a segment file, for zero-copy transfer. It holds a reference that keeps the
 * file open: call {@link #release} exactly once, from any thread, after the last byte is sent.
 */
public final class LogSegmentSlice {
  private final SliceSource source;
  private final int position;
  private final int size;

  /** Creates a slice that takes over one reference to its source. */
  public LogSegmentSlice(SliceSource source, int position, int size) {
    this.source = source;
    this.position = position;
    this.size = size;
  }

  /**
   * Returns the aborted transactions that overlap the slice, for a {@code read_committed} reader.
   */
  public List<AbortedTxn> abortedTxns(long fetchOffset) {
    return source.abortedTxns(fetchOffset, position + size);
  }

  /** Returns the segment's file channel, for positional reads and sendfile only. */
  public FileChannel channel() {
    return source.channel();
  }

  /** Returns the path of the segment file, for use in log and error messages. */
  public Path path() {
    return source.path();
  }

  /** Returns the slice's start position in the file. */
  public long position() {
    return position;
  }

  /** Returns the size of the slice, which may end in a partial batch. */
  public int sizeInBytes() {
    return size;
  }

  /**
   * Returns true if the highest offset readable at this isolation level lies in a later segment
   * than this slice.
   */
  public boolean hasLaterSegment(FetchIsolation isolation) {
    return source.hasLaterSegment(isolation);
  }

  /**
   * Returns true if the slice is probably in the page cache. Otherwise a thread that may block
   * should {@linkplain #loadIntoPageCache load it} before it is sent.
   */
  public boolean isLikelyCached() {
    return source.isCached(position, size);
  }

  /**
   * Returns true if the records in this log slice were appended very recently, which means that the
   * client fetching them is caught up.
   */
  public boolean isRecentlyWritten() {
    return source.isRecentlyWritten(position);
  }

  /**
   * Loads the slice into the page cache. May block on disk.
   *
   * @return false if the reader is catching up from disk, true if all or most of its data is cached
   */
  public boolean loadIntoPageCache() {
    return source.loadIntoPageCache(position, size);
  }

  /**
   * Prefetches the next slice-sized range of the segment into the page cache. May block on disk.
   */
  public void readAhead() throws IOException {
    source.readAhead(position + size, size);
  }

  /**
   * Reads part of the slice into a buffer.
   *
   * @param from the start position within the slice
   * @throws IOException if the read fails or the file is too short
   */
  public void readInto(ByteBuf buffer, int from, int bytes) throws IOException {
    for (int totalRead = 0; totalRead < bytes; ) {
      int bytesRead =
          buffer.writeBytes(channel(), (long) position + from + totalRead, bytes - totalRead);
      if (bytesRead < 0) {
        throw new EOFException("unexpected end of file");
      }
      totalRead += bytesRead;
    }
  }

  /**
   * Returns the headers of the complete batches in the slice, up to a malformed one. That fails
   * only the read that starts with it.
   *
   * @param untilOffset batches that start at or after this offset are omitted, except the first
   */
  public List<RecordBatchSummary> batches(long untilOffset) {
    List<RecordBatchSummary> batches = new ArrayList<>();
    SegmentBatchHeaderCursor cursor =
        SegmentBatchHeaderCursor.threadLocal().reset(path(), channel(), position, position + size);
    try {
      while (cursor.next() && (batches.isEmpty() || cursor.baseOffset() < untilOffset)) {
        boolean isLegacy = cursor.magic() < RecordBatch.MAGIC;
        batches.add(
            new RecordBatchSummary(
                cursor.baseOffset(),
                cursor.lastOffset(),
                cursor.position() - position,
                cursor.sizeInBytes(),
                isLegacy,
                !isLegacy && cursor.batch().isControl(),
                !isLegacy && cursor.batch().isTransactional()
                    ? cursor.batch().producerId()
                    : RecordBatch.NO_PRODUCER_ID));
      }
    } catch (InvalidRecordException e) {
      if (batches.isEmpty()) {
        throw StorageException.corrupt(path(), String.valueOf(e.getMessage()));
      }
    }
    return batches;
  }

  /**
   * Returns a sub-slice that takes over this slice's reference to the segment. The caller must
   * release the sub-slice instead of this slice.
   */
  public LogSegmentSlice subSlice(int from, int length) {
    return new LogSegmentSlice(source, position + from, length);
  }

  /** Returns a sub-slice with its own reference, so both slices must be released. */
  public LogSegmentSlice retainedSubSlice(int from, int length) {
    if (!source.retain()) {
      throw new IllegalStateException("Log slice was used after it was released: " + this);
    }
    return subSlice(from, length);
  }

  /** Releases the reference to the segment. */
  public void release() {
    source.release();
  }

  @Override
  public String toString() {
    return path() + " from " + position + ", " + size + " bytes";
  }
}
