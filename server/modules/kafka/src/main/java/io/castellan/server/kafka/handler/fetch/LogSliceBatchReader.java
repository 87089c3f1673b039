package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads the record batches of a log slice into memory one at a time. It uses a 32 KiB buffer, which
 * grows if a batch is larger. Not thread-safe.
 */
final class LogSliceBatchReader {
  private static final int WINDOW_BYTES = 32 * 1024;

  private final LogSegmentSlice slice;
  private final Records records = new Records();
  private ByteBuf window = Unpooled.EMPTY_BUFFER;
  private int readPosition;

  /** Creates a reader at a position in the slice, which must be the start of an entry. */
  LogSliceBatchReader(LogSegmentSlice slice, int position) {
    this.slice = slice;
    this.readPosition = position;
    records.wrap(window);
  }

  /**
   * Advances to the next complete entry in the slice.
   *
   * @return false if there is none
   * @throws InvalidRecordException if the bytes are not a valid entry
   * @throws StorageException if the file cannot be read
   */
  boolean next() throws InvalidRecordException {
    while (!records.next()) {
      int from = readPosition - window.readableBytes() + records.position();
      int remaining = slice.sizeInBytes() - from;
      int entrySize = entryBytes();
      int length = Math.min(remaining, Math.max(WINDOW_BYTES, entrySize));
      if (entrySize > remaining || length <= window.readableBytes() - records.position()) {
        return false; // No complete record batch is left in the slice.
      }
      fill(from, length);
    }
    return true;
  }

  /**
   * Returns the full size of the record batch that is cut off at the end of the read buffer, or 0
   * if the buffer ends before the batch's length field.
   */
  private int entryBytes() {
    int position = records.position();
    return window.readableBytes() - position < RecordBatch.LOG_OVERHEAD
        ? 0
        : (int)
            Math.min(
                Integer.MAX_VALUE,
                (long) window.getInt(position + RecordBatch.LOG_OVERHEAD - 4)
                    + RecordBatch.LOG_OVERHEAD);
  }

  private void fill(int from, int length) {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    try {
      while (bytes.hasRemaining()) {
        if (slice.channel().read(bytes, slice.position() + from + bytes.position()) < 0) {
          throw new EOFException("unexpected end of file while reading " + length + " bytes");
        }
      }
    } catch (IOException e) {
      throw StorageException.failed(
          "read at position " + (slice.position() + from), slice.path(), e);
    }
    window = Unpooled.wrappedBuffer(bytes.flip());
    readPosition = from + length;
    records.wrap(window);
  }

  /** Returns the entry that {@link #next} advanced to. */
  Records entry() {
    return records;
  }
}
