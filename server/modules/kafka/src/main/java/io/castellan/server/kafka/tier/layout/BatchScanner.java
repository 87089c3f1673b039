package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.objectstore.DamageException;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the batches of a remote segment and verifies each. A thread may use one at a time.
 *
 * <p>A batch is always whole in the file of the block in which it starts: if it continues in the
 * next block, the rest is appended to that file.
 *
 * <p>The CRC does not cover a batch's offset. The offset is trusted if it continues the previous
 * batch, or else if it lies between the previous and the next one, as it does after compaction.
 */
final class BatchScanner implements AutoCloseable {
  private final SegmentCache.Segment segment;
  private final int logBytes;
  private final SegmentBatchHeaderCursor cursor = SegmentBatchHeaderCursor.threadLocalForRecovery();
  private DiskCache.@Nullable Handle file;
  private int block = -1;

  /** The last block that the current batch was verified with. */
  private int lastBlock;

  private int position;
  private int size;
  private long nextOffset;

  /** Starts before the batch at a position, which has no offset below {@code minOffset}. */
  BatchScanner(SegmentCache.Segment segment, int position, long minOffset) {
    this.segment = segment;
    this.logBytes = segment.metadata.sizeBytes();
    this.position = position;
    this.nextOffset = minOffset;
  }

  /** Returns the current batch. */
  SegmentBatchHeaderCursor batch() {
    return cursor;
  }

  /** Returns the position in the log after the current batch. */
  int end() {
    return position + size;
  }

  /** Returns whether the next batch would be in the same file as the current one. */
  boolean continuesInFile() {
    return end() / segment.blockBytes == block;
  }

  /** Advances to the next batch, or returns false at the end of the log. */
  boolean next() throws IOException {
    return next(Integer.MAX_VALUE);
  }

  /** Like {@link #next()}, but also returns false, for good, if the batch is too large. */
  boolean next(int maxBytes) throws IOException {
    position += size;
    size = 0;
    if (position == logBytes) {
      return false;
    }
    if (position / segment.blockBytes != block) {
      close();
      block = position / segment.blockBytes;
      file = segment.openBlock(block);
      resetCursor();
    }
    lastBlock = block;
    try {
      if (!cursor.next() && !complete(maxBytes)) {
        return false;
      }
      if (cursor.sizeInBytes() > maxBytes) {
        return false;
      }
      int end = position + cursor.sizeInBytes();
      lastBlock = Math.max(lastBlock, (end - 1) / segment.blockBytes);
      cursor.ensureValid();
      checkOffsets(end);
      size = cursor.sizeInBytes();
      nextOffset = cursor.lastOffset() + 1;
      return true;
    } catch (InvalidRecordException | StorageException e) {
      // The cursor's messages start with the cached file's path, which means nothing to the user.
      throw damaged(String.valueOf(e.getMessage()).replace(file().path() + ": ", ""));
    }
  }

  /** Returns a slice of the current file, which then no longer belongs to this scanner. */
  RemoteSlice take(int from, int length) {
    RemoteSlice slice = new RemoteSlice(file(), from - blockStart(), length);
    file = null;
    return slice;
  }

  @Override
  public void close() {
    if (file != null) {
      file.close();
      file = null;
    }
  }

  private void checkOffsets(int end) throws IOException {
    long first = cursor.baseOffset();
    long last = cursor.lastOffset();
    if (first < nextOffset
        || last < first
        || last > segment.metadata.endOffset()
        || (first > nextOffset && !isFollowedBy(last, end))) {
      throw damaged("offsets " + first + " to " + last + " are out of order");
    }
  }

  /** Returns whether the log ends at a position, or has an offset there that can follow one. */
  private boolean isFollowedBy(long offset, int end) throws IOException {
    if (end == logBytes) {
      return true;
    }
    long following = peek(end, Long.BYTES).getLong();
    return following > offset && following <= segment.metadata.endOffset();
  }

  /** Appends the rest of the batch to the file, unless it is larger than {@code maxBytes}. */
  private boolean complete(int maxBytes) throws IOException, InvalidRecordException {
    ByteBuffer header = peek(position, RecordBatch.LOG_OVERHEAD);
    long offset = header.getLong();
    long length = header.getInt() + (long) RecordBatch.LOG_OVERHEAD;
    if (length > maxBytes && length <= logBytes - position) {
      return false;
    }
    int end = (int) (position + length);
    // A damaged length must not copy most of the segment into one file.
    if (length < Records.smallestEntry(0)
        || length > logBytes - position
        || (length > segment.blockBytes && !isFollowedBy(offset, end))) {
      throw damaged("impossible batch size " + length);
    }
    while (blockStart() + file().size() < end) {
      int next = Math.max(block + 1, (blockStart() + file().size()) / segment.blockBytes);
      int shift = (next - block) * segment.blockBytes;
      try (DiskCache.Handle source = segment.openBlock(next)) {
        int newSize = (int) Math.min(end - blockStart(), (long) shift + segment.blockBytes);
        file().extend(newSize, source, shift);
      }
    }
    lastBlock = Math.max(lastBlock, (end - 1) / segment.blockBytes);
    resetCursor();
    if (!cursor.next()) {
      throw damaged("the batch is incomplete");
    }
    return true;
  }

  /** Reads a few bytes at or after the current position, from whichever blocks have them. */
  private ByteBuffer peek(int from, int length) throws IOException {
    if (length > logBytes - from) {
      throw damaged("the log ends in a part of a batch");
    }
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      int at = from + bytes.position();
      int source = at / segment.blockBytes;
      int start = at % segment.blockBytes;
      int count = Math.min(bytes.remaining(), segment.blockBytes - start);
      lastBlock = Math.max(lastBlock, source);
      if (source == block) {
        bytes.put(file().read(start, count));
      } else {
        try (DiskCache.Handle other = segment.openBlock(source)) {
          bytes.put(other.read(start, count));
        }
      }
    }
    return bytes.flip();
  }

  private void resetCursor() {
    cursor.reset(file().path(), file().channel(), position - blockStart(), file().size());
  }

  private int blockStart() {
    return block * segment.blockBytes;
  }

  private DiskCache.Handle file() {
    return Objects.requireNonNull(file);
  }

  private DamageException damaged(String problem) {
    return segment.damaged(block, lastBlock, "at position " + position + ", " + problem);
  }
}
