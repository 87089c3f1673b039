package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacyMessages;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * Iterates over the batches in a segment file, reading only their headers through a small buffer.
 *
 * <p>Each thread has one cursor for lookups ({@link #ofThread}) and one for recovery, so that a
 * lookup can run during a recovery scan. Callers must not keep a reference to either.
 */
final class BatchCursor {
  /** The read size for lookups. At the default index interval, most lookups need one read. */
  private static final int WINDOW_BYTES = 4096;

  /**
   * The read size for recovery, which needs every byte: large enough for few system calls, small
   * enough to stay in the CPU cache until the CRC is computed.
   */
  private static final int RECOVERY_BYTES = 256 * 1024;

  /** The read size for computing the CRC of a batch that does not fit in the window. */
  private static final int CHECK_BYTES = 64 * 1024;

  private static final ThreadLocal<BatchCursor> OF_THREAD =
      ThreadLocal.withInitial(() -> new BatchCursor(WINDOW_BYTES));
  private static final ThreadLocal<BatchCursor> OF_RECOVERY =
      ThreadLocal.withInitial(() -> new BatchCursor(RECOVERY_BYTES));
  private static final ThreadLocal<ByteBuffer> CHECK_CHUNK =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(CHECK_BYTES));

  private final ByteBuffer window;
  private final ByteBuf view;
  private final RecordBatch batch = new RecordBatch();
  private final LegacyMessages legacy = new LegacyMessages();
  private Path path = Path.of("");
  private FileChannel channel;
  private long windowStart;
  private int windowBytes;
  private int position;
  private int until;
  private int size;
  private int headerAt;

  @SuppressWarnings("NullAway.Init") // reset() sets the channel before any use.
  private BatchCursor(int windowBytes) {
    window = ByteBuffer.allocateDirect(windowBytes);
    view = Unpooled.wrappedBuffer(window);
  }

  /** Returns the calling thread's cursor for lookups. */
  static BatchCursor ofThread() {
    return OF_THREAD.get();
  }

  /**
   * Returns the calling thread's cursor for full segment scans, which is independent of its lookup
   * cursor.
   */
  static BatchCursor ofRecovery() {
    return OF_RECOVERY.get();
  }

  /**
   * Starts a new scan.
   *
   * @param from the file position of the first batch
   * @param end the file position at which to stop, exclusive
   */
  BatchCursor over(Path file, FileChannel open, int from, int end) {
    path = file;
    channel = open;
    windowStart = 0;
    windowBytes = 0;
    position = from;
    until = end;
    size = 0;
    return this;
  }

  /**
   * Advances to the next complete batch.
   *
   * @return false at the end of the range or at a partial batch
   * @throws InvalidRecordException if the size or magic is invalid; it carries the file position
   */
  boolean next() throws InvalidRecordException {
    position += size;
    size = 0;
    int left = until - position;
    if (left < RecordBatch.MAGIC_OFFSET + 1) {
      return false;
    }
    headerAt = see(position, Math.min(left, RecordBatch.HEADER_SIZE));
    int length = view.getInt(headerAt + 8);
    byte magic = view.getByte(headerAt + RecordBatch.MAGIC_OFFSET);
    if (magic < 0 || magic > RecordBatch.MAGIC) {
      throw corrupt("magic: " + magic + " (expected: 0, 1 or 2)");
    }
    int smallest = Records.smallestEntry(magic) - RecordBatch.LOG_OVERHEAD;
    if (length < smallest) {
      throw corrupt("batch length: " + length + " (expected: >= " + smallest + ")");
    }
    if (left - RecordBatch.LOG_OVERHEAD < length) {
      return false;
    }
    size = length + RecordBatch.LOG_OVERHEAD;
    return true;
  }

  /** Returns the file position of the current batch. */
  int position() {
    return position;
  }

  /**
   * Returns the file position after the current batch, or after the last complete batch once {@link
   * #next} has returned false.
   */
  int end() {
    return position + size;
  }

  int sizeInBytes() {
    return size;
  }

  byte magic() {
    return view.getByte(headerAt + RecordBatch.MAGIC_OFFSET);
  }

  /** Returns the current batch. Only its header may be accessed. */
  RecordBatch batch() {
    return batch.wrap(view, headerAt);
  }

  /**
   * Returns the batch's base offset. Before magic 2 only the last offset is stored, so that is
   * returned instead.
   */
  long baseOffset() {
    return view.getLong(headerAt);
  }

  long lastOffset() {
    return magic() < RecordBatch.MAGIC ? baseOffset() : batch().lastOffset();
  }

  long maxTimestamp() {
    return magic() < RecordBatch.MAGIC
        ? legacy.wrap(view, headerAt).timestamp()
        : batch().maxTimestamp();
  }

  /** Returns the batch's partition leader epoch, or -1 before magic 2. */
  int leaderEpoch() {
    return magic() < RecordBatch.MAGIC
        ? RecordBatch.NO_LEADER_EPOCH
        : batch().partitionLeaderEpoch();
  }

  /**
   * Reads the whole batch and verifies its CRC.
   *
   * @throws InvalidRecordException on a mismatch; it carries the file position
   */
  void ensureValid() throws InvalidRecordException {
    boolean old = magic() < RecordBatch.MAGIC;
    Checksum sum = old ? new CRC32() : new CRC32C();
    int stored = old ? view.getInt(headerAt + 12) : batch().crc();
    int at = position + (old ? 16 : 21);
    if (size <= window.capacity()) {
      headerAt = see(position, size);
      sum.update(window.limit(headerAt + size).position(headerAt + at - position));
      window.clear();
      at = end();
    }
    ByteBuffer chunk = CHECK_CHUNK.get();
    while (at < end()) {
      chunk.clear().limit(Math.min(CHECK_BYTES, end() - at));
      at += read(chunk, at);
      sum.update(chunk.flip());
    }
    if ((int) sum.getValue() != stored) {
      throw corrupt(
          String.format(
              "batch checksum: %08x (expected: %08x as computed, base offset %d)",
              stored, (int) sum.getValue(), baseOffset()));
    }
  }

  /** Reads the whole batch into a new heap buffer, which need not be released. */
  ByteBuf readWhole() {
    ByteBuffer whole = ByteBuffer.allocate(size);
    read(whole, position);
    return Unpooled.wrappedBuffer(whole.flip());
  }

  /**
   * Loads {@code count} bytes at a file position into the window if necessary, and returns their
   * index in the window.
   */
  private int see(int from, int count) {
    if (from < windowStart || from + count > windowStart + windowBytes) {
      window.clear().limit(Math.min(window.capacity(), until - from));
      windowStart = from;
      windowBytes = read(window, from);
      window.clear();
    }
    return (int) (from - windowStart);
  }

  private int read(ByteBuffer into, int from) {
    int wanted = into.remaining();
    try {
      while (into.hasRemaining()) {
        if (channel.read(into, from + (wanted - into.remaining())) < 0) {
          throw new EOFException("unexpected end of file while reading " + wanted + " bytes)");
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("read at position " + from, path, e);
    }
    return wanted;
  }

  private InvalidRecordException corrupt(String message) {
    return new InvalidRecordException(
        InvalidRecordException.Kind.CORRUPT, position, path + ": " + message);
  }
}
