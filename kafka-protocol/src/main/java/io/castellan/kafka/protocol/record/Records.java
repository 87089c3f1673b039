package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the log entries (batches or legacy messages) in a region of a buffer, without
 * reading their records.
 *
 * <pre>{@code
 * Records records = new Records().wrap(buf);
 * while (records.next()) {
 *   if (records.magic() == RecordBatch.MAGIC) { use(records.batch()); }
 * }
 * int partialBytes = records.trailingBytes();
 * }</pre>
 *
 * <p>A partial entry at the end of the region ends the iteration and is counted in {@link
 * #trailingBytes}. A fetch response may end with a partial batch; callers that do not allow one
 * must check that the count is 0. An entry with an unknown magic or a size below the minimum is an
 * error.
 *
 * <p>Like the views that it returns, this class is reusable and not thread-safe.
 */
public final class Records {
  /**
   * The number of bytes from the start of a record batch or legacy message up to and including its
   * magic byte.
   */
  private static final int HEADER_SIZE_UP_TO_MAGIC = RecordBatch.MAGIC_OFFSET + 1;

  private final RecordBatch batch = new RecordBatch();
  private final LegacyMessages legacy = new LegacyMessages();
  private @Nullable ByteBuf buf;
  private int regionStart;
  private int regionEnd;
  private int start;
  private int size;

  /**
   * Returns whether the first batch or legacy message in the buffer's readable bytes is compressed.
   * The data is not validated.
   */
  public static boolean beginsCompressed(ByteBuf buffer) {
    if (buffer.readableBytes() < RecordBatch.ATTRIBUTES_OFFSET + Short.BYTES) {
      // The buffer is too short to hold a batch or message in any record format.
      return false;
    }
    int at = buffer.readerIndex();
    int attributes =
        buffer.getByte(at + RecordBatch.MAGIC_OFFSET) < RecordBatch.MAGIC
            ? buffer.getByte(at + LegacyMessages.ATTRIBUTES_OFFSET)
            : buffer.getShort(at + RecordBatch.ATTRIBUTES_OFFSET);
    return (attributes & RecordBatch.CODEC_MASK) != 0;
  }

  /**
   * Points this iterator at the buffer's readable bytes, positioned before the first batch or
   * legacy message.
   */
  public Records wrap(ByteBuf buffer) {
    return wrap(buffer, buffer.readerIndex(), buffer.readableBytes());
  }

  /**
   * Points this iterator at the {@code length} bytes that start at the absolute {@code index},
   * positioned before the first batch or legacy message.
   */
  public Records wrap(ByteBuf buffer, int index, int length) {
    buf = buffer;
    regionStart = index;
    start = index;
    regionEnd = index + length;
    size = 0;
    return this;
  }

  /**
   * Advances to the next complete batch or legacy message.
   *
   * @return false if no bytes remain, or if the remaining bytes hold only part of a batch or
   *     message
   * @throws InvalidRecordException with kind {@code CORRUPT} if its size or magic is invalid
   */
  public boolean next() throws InvalidRecordException {
    ByteBuf b = buffer();
    start += size;
    size = 0;
    int left = regionEnd - start;
    if (left < RecordBatch.LOG_OVERHEAD) {
      return false;
    }
    int length = b.getInt(start + RecordBatch.LENGTH_OFFSET);
    if (length < LegacyMessages.MIN_MESSAGE_SIZE) {
      throw InvalidRecordException.corrupt(
          start,
          "Invalid log entry length: "
              + length
              + " (expected: >= "
              + LegacyMessages.MIN_MESSAGE_SIZE
              + ")");
    }
    if (left < HEADER_SIZE_UP_TO_MAGIC) {
      return false;
    }
    byte magic = b.getByte(start + RecordBatch.MAGIC_OFFSET);
    if (magic < 0 || magic > RecordBatch.MAGIC) {
      throw InvalidRecordException.corrupt(
          start, "Invalid magic: " + magic + " (expected: 0, 1 or 2)");
    }
    int minLength = smallestEntry(magic) - RecordBatch.LOG_OVERHEAD;
    if (length < minLength) {
      throw InvalidRecordException.corrupt(
          start,
          "Invalid log entry length: "
              + length
              + " (expected: >= "
              + minLength
              + " for magic "
              + magic
              + ")");
    }
    if (left - RecordBatch.LOG_OVERHEAD < length) {
      return false;
    }
    size = length + RecordBatch.LOG_OVERHEAD;
    return true;
  }

  /** Returns the minimum size in bytes of a batch or legacy message with the given magic. */
  public static int smallestEntry(int magic) {
    return switch (magic) {
      case 0 -> RecordBatch.LOG_OVERHEAD + LegacyMessages.MIN_MESSAGE_SIZE;
      case 1 -> RecordBatch.LOG_OVERHEAD + LegacyMessages.MIN_MESSAGE_SIZE_V1;
      default -> RecordBatch.HEADER_SIZE;
    };
  }

  /**
   * Returns the position of the current batch or legacy message, relative to the start of the bytes
   * being iterated.
   */
  public int position() {
    return start - regionStart;
  }

  /** Returns the absolute buffer index at which the current batch or legacy message starts. */
  public int index() {
    return start;
  }

  /** Returns the total size in bytes of the current batch or legacy message. */
  public int sizeInBytes() {
    return size;
  }

  /** Copies the current batch or legacy message to a buffer unchanged. */
  public void copyTo(ByteBuf out) {
    out.writeBytes(buffer(), start, size);
  }

  /** Returns the magic value of the current batch or legacy message: 0, 1 or 2. */
  public byte magic() {
    return buffer().getByte(start + RecordBatch.MAGIC_OFFSET);
  }

  /**
   * Returns the offset stored in the header: the first offset of a magic 2 batch, or the last
   * offset of a legacy message set.
   */
  public long baseOffset() {
    return buffer().getLong(start);
  }

  /** Returns the last offset of the current batch or legacy message. */
  public long lastOffset() {
    return magic() < RecordBatch.MAGIC ? baseOffset() : batch().lastOffset();
  }

  /**
   * Returns the largest timestamp of the current batch or legacy message, in milliseconds, or -1 if
   * it has none.
   */
  public long maxTimestamp() {
    return magic() < RecordBatch.MAGIC ? legacy().timestamp() : batch().maxTimestamp();
  }

  /**
   * Returns a view of the current record batch. The iterator must be positioned at a magic 2 batch.
   * The view is valid until the next call to {@link #next}.
   */
  public RecordBatch batch() {
    return batch.wrap(buffer(), start);
  }

  /**
   * Returns a view of the current legacy message. The iterator must be positioned at a magic 0 or
   * magic 1 message. The view is valid until the next call to {@link #next}.
   */
  public LegacyMessages legacy() {
    return legacy.wrap(buffer(), start);
  }

  /**
   * Verifies the checksum of the current batch or legacy message.
   *
   * @throws InvalidRecordException with kind {@code CORRUPT} if it is corrupt
   */
  public void ensureValid() throws InvalidRecordException {
    if (magic() < RecordBatch.MAGIC) {
      legacy().ensureValid();
    } else {
      batch().ensureValid();
    }
  }

  /**
   * Returns the number of bytes left after the last complete batch or legacy message. Valid once
   * {@link #next} has returned false.
   */
  public int trailingBytes() {
    return regionEnd - start - size;
  }

  ByteBuf buffer() {
    ByteBuf b = buf;
    if (b == null) {
      throw new IllegalStateException("Records has no buffer; call wrap() first");
    }
    return b;
  }
}
