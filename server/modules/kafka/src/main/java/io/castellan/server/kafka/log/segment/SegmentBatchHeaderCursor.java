package io.castellan.server.kafka.log.segment;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacyMessages;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.lane.Lane;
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
 * <p>Each thread has one cursor for lookups ({@link #threadLocal}) and one for recovery, so that a
 * lookup can run during a recovery scan. Callers must not keep a reference to either.
 */
public final class SegmentBatchHeaderCursor {
  /** The read size for lookups. At the default index interval, most lookups need one read. */
  private static final int WINDOW_BYTES = 4096;

  /**
   * The read size for recovery, which needs every byte: large enough for few system calls, small
   * enough to stay in the CPU cache until the CRC is computed.
   */
  private static final int RECOVERY_WINDOW_BYTES = 256 * 1024;

  /**
   * The read size for computing the CRC of a batch that does not fit in the cursor's read buffer.
   */
  private static final int CRC_BUFFER_BYTES = 64 * 1024;

  private static final ThreadLocal<SegmentBatchHeaderCursor> THREAD_CURSOR =
      ThreadLocal.withInitial(() -> new SegmentBatchHeaderCursor(WINDOW_BYTES));
  private static final ThreadLocal<SegmentBatchHeaderCursor> RECOVERY_CURSOR =
      ThreadLocal.withInitial(() -> new SegmentBatchHeaderCursor(RECOVERY_WINDOW_BYTES));
  private static final ThreadLocal<ByteBuffer> CRC_BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(CRC_BUFFER_BYTES));

  private final ByteBuffer window;
  private final ByteBuf view;
  private final RecordBatch batch = new RecordBatch();
  private final LegacyMessages legacy = new LegacyMessages();
  private Path path = Path.of("");
  private FileChannel channel;
  private long windowStart;
  private int windowBytes;
  private int position;
  private int endPosition;
  private int size;
  private int headerIndex;

  // The null-check warning is suppressed because reset() sets the channel field before it is used.
  @SuppressWarnings("NullAway.Init")
  private SegmentBatchHeaderCursor(int windowBytes) {
    window = ByteBuffer.allocateDirect(windowBytes);
    view = Unpooled.wrappedBuffer(window);
  }

  /** Returns the calling thread's reusable batch header cursor for offset and timestamp lookups. */
  public static SegmentBatchHeaderCursor threadLocal() {
    return THREAD_CURSOR.get();
  }

  /**
   * Returns the calling thread's cursor for full segment scans, which is independent of its lookup
   * cursor.
   */
  public static SegmentBatchHeaderCursor threadLocalForRecovery() {
    return RECOVERY_CURSOR.get();
  }

  /**
   * Starts a new scan.
   *
   * @param from the file position of the first batch
   * @param end the file position at which to stop, exclusive
   */
  public SegmentBatchHeaderCursor reset(Path file, FileChannel fileChannel, int from, int end) {
    path = file;
    channel = fileChannel;
    windowStart = 0;
    windowBytes = 0;
    position = from;
    endPosition = end;
    size = 0;
    return this;
  }

  /**
   * Advances to the next complete batch.
   *
   * @return false at the end of the range or at a partial batch
   * @throws InvalidRecordException if the size or magic is invalid; it carries the file position
   */
  public boolean next() throws InvalidRecordException {
    position += size;
    size = 0;
    int remaining = endPosition - position;
    if (remaining < RecordBatch.MAGIC_OFFSET + 1) {
      return false;
    }
    headerIndex = ensureInWindow(position, Math.min(remaining, RecordBatch.HEADER_SIZE));
    int length = view.getInt(headerIndex + 8);
    byte magic = view.getByte(headerIndex + RecordBatch.MAGIC_OFFSET);
    if (magic < 0 || magic > RecordBatch.MAGIC) {
      throw corrupt("magic: " + magic + " (expected: 0, 1 or 2)");
    }
    int minLength = Records.smallestEntry(magic) - RecordBatch.LOG_OVERHEAD;
    if (length < minLength) {
      throw corrupt("batch length: " + length + " (expected: >= " + minLength + ")");
    }
    if (remaining - RecordBatch.LOG_OVERHEAD < length) {
      return false;
    }
    size = length + RecordBatch.LOG_OVERHEAD;
    return true;
  }

  /**
   * Fails if {@link #next} has stopped at a partial batch, in a range that should have whole ones.
   */
  void ensureAtEnd() throws InvalidRecordException {
    if (end() < endPosition) {
      throw corrupt("the batch's length exceeds the remaining " + (endPosition - end()) + " bytes");
    }
  }

  /** Returns the file position of the current batch. */
  public int position() {
    return position;
  }

  /**
   * Returns the file position after the current batch, or after the last complete batch once {@link
   * #next} has returned false.
   */
  public int end() {
    return position + size;
  }

  public int sizeInBytes() {
    return size;
  }

  public boolean isControlBatch() {
    return magic() >= RecordBatch.MAGIC && batch().isControl();
  }

  public byte magic() {
    return view.getByte(headerIndex + RecordBatch.MAGIC_OFFSET);
  }

  /**
   * Returns the batch at the cursor. The caller may read only the batch header, not the records.
   */
  public RecordBatch batch() {
    return batch.wrap(view, headerIndex);
  }

  /**
   * Returns the batch's base offset. Before magic 2 only the last offset is stored, so that is
   * returned instead.
   */
  public long baseOffset() {
    return view.getLong(headerIndex);
  }

  public long lastOffset() {
    return magic() < RecordBatch.MAGIC ? baseOffset() : batch().lastOffset();
  }

  public long maxTimestamp() {
    return magic() < RecordBatch.MAGIC
        ? legacy.wrap(view, headerIndex).timestamp()
        : batch().maxTimestamp();
  }

  /** Returns the batch's partition leader epoch, or -1 before magic 2. */
  public int leaderEpoch() {
    return magic() < RecordBatch.MAGIC
        ? RecordBatch.NO_LEADER_EPOCH
        : batch().partitionLeaderEpoch();
  }

  /**
   * Reads the whole batch and verifies its CRC.
   *
   * @throws InvalidRecordException on a mismatch; it carries the file position
   */
  public void ensureValid() throws InvalidRecordException {
    boolean isLegacy = magic() < RecordBatch.MAGIC;
    Checksum checksum = isLegacy ? new CRC32() : new CRC32C();
    int stored = isLegacy ? view.getInt(headerIndex + 12) : batch().crc();
    int readPosition = position + (isLegacy ? 16 : 21);
    if (size <= window.capacity()) {
      headerIndex = ensureInWindow(position, size);
      checksum.update(
          window.limit(headerIndex + size).position(headerIndex + readPosition - position));
      window.clear();
      readPosition = end();
    }
    ByteBuffer chunk = CRC_BUFFER.get();
    while (readPosition < end()) {
      chunk.clear().limit(Math.min(CRC_BUFFER_BYTES, end() - readPosition));
      readPosition += read(chunk, readPosition, chunk.remaining());
      checksum.update(chunk.flip());
    }
    if ((int) checksum.getValue() != stored) {
      throw corrupt(
          String.format(
              "batch checksum: %08x (expected: %08x as computed, base offset %d)",
              stored, (int) checksum.getValue(), baseOffset()));
    }
  }

  /** Reads the whole batch into a new heap buffer, which need not be released. */
  public ByteBuf readBatch() {
    ByteBuffer whole = ByteBuffer.allocate(size);
    read(whole, position, size);
    return Unpooled.wrappedBuffer(whole.flip());
  }

  /**
   * Makes sure that the read buffer holds {@code count} bytes from the given file position, reading
   * them if necessary. Returns their index in the buffer.
   */
  private int ensureInWindow(int from, int count) {
    if (from < windowStart || from + count > windowStart + windowBytes) {
      window.clear().limit(Math.min(window.capacity(), endPosition - from));
      windowStart = from;
      windowBytes = read(window, from, count);
      window.clear();
    }
    return (int) (from - windowStart);
  }

  /**
   * Reads at least {@code minBytes}, so that the batches before the end of a shortened file stay
   * readable.
   */
  private int read(ByteBuffer target, int from, int minBytes) {
    Lane.recordProgress();
    int length = target.remaining();
    try {
      while (length - target.remaining() < minBytes) {
        if (channel.read(target, from + (length - target.remaining())) < 0) {
          throw new EOFException("unexpected end of file while reading " + minBytes + " bytes");
        }
      }
    } catch (IOException e) {
      throw StorageException.failed("read at position " + from, path, e);
    }
    return length - target.remaining();
  }

  private InvalidRecordException corrupt(String message) {
    return new InvalidRecordException(
        InvalidRecordException.Kind.CORRUPT, position, path + ": " + message);
  }
}
