package io.castellan.server.kafka.log.segment;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.function.IntConsumer;

/**
 * Reads a segment's batches sequentially, in large reads. The buffer grows to fit an oversized
 * batch and shrinks again for the next segment. Not thread-safe.
 */
public final class SegmentBatchScanner implements AutoCloseable {
  private final int bufferBytes;
  private final IntConsumer onRead;
  private final Records records = new Records();
  private LogSegment segment;
  private ByteBuf buffer = Unpooled.EMPTY_BUFFER;
  private int position;
  private int endPosition;

  /**
   * Creates a scanner.
   *
   * @param bufferBytes the size of each read
   * @param onRead receives the number of bytes after each read
   */
  @SuppressWarnings("NullAway.Init")
  // The null-check warning is suppressed because reset() sets the segment field before it is used.
  public SegmentBatchScanner(int bufferBytes, IntConsumer onRead) {
    this.bufferBytes = Math.max(bufferBytes, RecordBatch.HEADER_SIZE);
    this.onRead = onRead;
  }

  /** Starts a scan at a batch position. The caller must hold a reference to the segment. */
  public SegmentBatchScanner reset(LogSegment source, int from) {
    segment = source;
    position = from;
    endPosition = source.sizeInBytes();
    if (buffer.capacity() != bufferBytes) {
      buffer.release();
      buffer = Unpooled.directBuffer(bufferBytes);
    }
    buffer.clear();
    records.wrap(buffer);
    return this;
  }

  /**
   * Advances to the next batch or message set.
   *
   * @return false at the end of the segment
   * @throws InvalidRecordException if the entry is malformed or incomplete
   */
  public boolean next() throws InvalidRecordException {
    while (!records.next()) {
      position += records.position();
      if (position == endPosition) {
        return false;
      }
      read();
    }
    return true;
  }

  /** Returns the current batch, which is valid until the next call to {@link #next}. */
  public Records records() {
    return records;
  }

  /** Returns the file position of the current batch. */
  public int position() {
    return position + records.position();
  }

  private void read() throws InvalidRecordException {
    int length = Math.min(bufferBytes, endPosition - position);
    fill(length);
    long entryBytes =
        length < RecordBatch.LOG_OVERHEAD
            ? RecordBatch.LOG_OVERHEAD
            : (long) buffer.getInt(8) + RecordBatch.LOG_OVERHEAD;
    if (entryBytes > endPosition - position) {
      throw corrupt(
          "batch size: " + entryBytes + " (expected: <= " + (endPosition - position) + ")");
    }
    if (entryBytes > length) {
      fill((int) entryBytes);
    }
    records.wrap(buffer);
  }

  private void fill(int length) throws InvalidRecordException {
    if (length > buffer.capacity()) {
      buffer.release();
      buffer = Unpooled.directBuffer(length);
    }
    buffer.clear();
    try {
      while (buffer.readableBytes() < length) {
        int read =
            buffer.writeBytes(
                segment.channel(),
                (long) position + buffer.readableBytes(),
                length - buffer.readableBytes());
        if (read < 0) {
          throw corrupt("unexpected end of file (expected: size " + endPosition + ")");
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("read at position " + position, segment.path(), e);
    }
    onRead.accept(length);
  }

  private InvalidRecordException corrupt(String problem) {
    return new InvalidRecordException(
        InvalidRecordException.Kind.CORRUPT, position, segment.path() + ": " + problem);
  }

  @Override
  public void close() {
    buffer.release();
    buffer = Unpooled.EMPTY_BUFFER;
  }
}
