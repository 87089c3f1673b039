package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a magic 0 or magic 1 entry: either the single message, or the inner messages
 * of a compressed wrapper.
 *
 * <p>A wrapper's offset is that of its last inner message. Inner offsets are absolute in magic 0
 * and relative in magic 1 (KIP-31), where the first absolute offset is known only after the last
 * message has been read. A magic 1 wrapper is therefore decompressed twice, so that only one
 * message needs to be in memory at a time.
 *
 * <p>Like Apache Kafka, this reader tolerates irregularities that old producers left in logs: a
 * wrapper offset of 0 regardless of the contents (librdkafka), inner messages whose magic differs
 * from the wrapper's, and a truncated last message, which is ignored.
 *
 * <p>Reusable across entries. Not thread-safe.
 */
public final class LegacyReader implements Closeable {
  private static final int INITIAL_WINDOW_BYTES = 4 * 1024;
  private static final int MIN_WINDOW_BYTES = 64;
  private static final byte[] EMPTY = {};

  private final Record record = new Record();
  private final LegacyMessages wrapper = new LegacyMessages();
  private final LegacyMessages message = new LegacyMessages();
  private final int maxRecordBytes;
  private final long maxBodyBytes;
  private @Nullable InputStream in;
  private byte[] array = EMPTY;
  private ByteBuf window = Unpooled.EMPTY_BUFFER;
  private long innerBaseOffset;
  private long decompressedBytes;
  private int ordinal;
  private boolean wrapped;
  private boolean ended = true;

  /**
   * Creates a reader.
   *
   * @param maxRecordBytes the maximum decompressed size of an inner message
   */
  public LegacyReader(int maxRecordBytes) {
    this(maxRecordBytes, RecordReader.MAX_BODY_BYTES);
  }

  LegacyReader(int maxRecordBytes, long maxBodyBytes) {
    this.maxRecordBytes = maxRecordBytes;
    this.maxBodyBytes = maxBodyBytes;
  }

  /**
   * Positions the reader before the first record of a legacy message, which may be a compressed
   * wrapper. The caller must have checked that the message fits in its buffer.
   *
   * @throws InvalidRecordException if the message is corrupt, is an invalid wrapper, or has an
   *     invalid compression header
   */
  public LegacyReader open(LegacyMessages entry) throws InvalidRecordException {
    close();
    wrapper.wrap(entry.buffer(), entry.index());
    wrapper.ensureValidLengths();
    ordinal = 0;
    ended = false;
    Compression codec = wrapper.compression();
    if (codec == null) {
      throw invalid(
          "Invalid compression codec id for magic " + wrapper.magic() + " (expected: 0 to 3)");
    }
    wrapped = codec != Compression.NONE;
    if (wrapped) {
      openSet(codec);
    }
    return this;
  }

  private void openSet(Compression codec) throws InvalidRecordException {
    if (wrapper.valueSize() < 0) {
      throw invalid("Compressed wrapper message has a null value");
    }
    innerBaseOffset = 0;
    if (wrapper.magic() > 0 && wrapper.offset() != 0) {
      long last = lastInnerOffset(codec);
      if (wrapper.offset() < last) {
        throw invalid(
            "Invalid wrapper message offset: "
                + wrapper.offset()
                + " (expected: 0 or >= "
                + last
                + ")");
      }
      innerBaseOffset = wrapper.offset() - last;
    }
    openStream(codec);
  }

  private void openStream(Compression codec) throws InvalidRecordException {
    decompressedBytes = 0;
    try {
      in =
          codec.newInputStream(
              wrapper.buffer(), wrapper.valueIndex(), wrapper.valueSize(), wrapper.magic());
    } catch (IOException e) {
      throw decompressionFailure(e);
    }
  }

  private long lastInnerOffset(Compression codec) throws InvalidRecordException {
    openStream(codec);
    long last = -1;
    while (readMessage()) {
      last = message.offset();
    }
    closeStream();
    return last;
  }

  /**
   * Advances to the next record.
   *
   * @return false if there are no more records
   * @throws InvalidRecordException if a message is malformed; the rest of the entry cannot be read
   */
  public boolean next() throws InvalidRecordException {
    if (ended) {
      return false;
    }
    if (!wrapped) {
      ended = true;
      setCurrentRecord(wrapper, wrapper.offset(), wrapper.timestamp());
      return true;
    }
    if (!readMessage()) {
      ended = true;
      if (ordinal == 0) {
        throw invalid("Compressed wrapper message has no inner messages");
      }
      return false;
    }
    message.ensureValid();
    if (message.isCompressed()) {
      throw invalid(
          "Inner message " + ordinal + " is compressed (nested compression is not allowed)");
    }
    boolean appendTime =
        message.magic() > 0 && wrapper.timestampType() == TimestampType.LOG_APPEND_TIME;
    setCurrentRecord(
        message,
        wrapper.magic() > 0 ? innerBaseOffset + message.offset() : message.offset(),
        appendTime ? wrapper.timestamp() : message.timestamp());
    ordinal++;
    return true;
  }

  /**
   * Returns a view of the current record, which has no headers. The same instance is reused for
   * every record.
   */
  public Record record() {
    return record;
  }

  /**
   * Closes the decompression stream and invalidates the current record. The reader can be opened
   * again.
   */
  @Override
  public void close() {
    closeStream();
    ended = true;
    record.window = Unpooled.EMPTY_BUFFER;
    if (array.length > 4 * INITIAL_WINDOW_BYTES) {
      array = EMPTY;
    }
  }

  private void closeStream() {
    InputStream stream = in;
    in = null;
    Compression.closeStream(stream);
  }

  private void setCurrentRecord(LegacyMessages source, long offset, long timestamp) {
    record.window = source.buffer();
    record.offset = offset;
    record.offsetDelta = ordinal;
    record.timestamp = timestamp;
    record.sizeInBytes = source.sizeInBytes();
    record.keySize = source.keySize();
    record.keyIndex = source.keyIndex();
    record.valueSize = source.valueSize();
    record.valueIndex = source.valueIndex();
    record.endIndex = record.valueIndex + Math.max(record.valueSize, 0);
    record.headersIndex = record.endIndex;
    record.headerCount = 0;
  }

  /**
   * Reads the next inner message into the start of the decompression buffer. Returns false if there
   * is none.
   */
  private boolean readMessage() throws InvalidRecordException {
    try {
      if (!read(0, RecordBatch.LOG_OVERHEAD)) {
        return false;
      }
      int size = window.getInt(RecordBatch.LENGTH_OFFSET);
      if (size < LegacyMessages.MIN_MESSAGE_SIZE
          || size > maxRecordBytes - RecordBatch.LOG_OVERHEAD) {
        throw invalid(
            "Invalid size of inner message "
                + ordinal
                + ": "
                + size
                + " (expected: "
                + LegacyMessages.MIN_MESSAGE_SIZE
                + " to "
                + (maxRecordBytes - RecordBatch.LOG_OVERHEAD)
                + ")");
      }
      if (!read(RecordBatch.LOG_OVERHEAD, size)) {
        return false;
      }
    } catch (IOException | RuntimeException e) {
      // Compression libraries report corrupt data with various exception types, so treat any of
      // them as a decompression failure.
      throw decompressionFailure(e);
    }
    message.wrap(window, 0);
    if (message.magic() != 0 && message.magic() != 1) {
      throw invalid(
          "Invalid magic of inner message "
              + ordinal
              + ": "
              + message.magic()
              + " (expected: 0 or 1)");
    }
    message.ensureValidLengths();
    return true;
  }

  /**
   * Reads {@code count} decompressed bytes into the decompression buffer at index {@code at}, or
   * returns false if the stream ends first. The buffer grows only as the codec produces data.
   */
  private boolean read(int at, int count) throws IOException, InvalidRecordException {
    InputStream from = in;
    int end = at;
    while (from != null && end < at + count) {
      if (end == array.length) {
        grow(at + count);
      }
      int bytesRead = from.read(array, end, Math.min(array.length, at + count) - end);
      if (bytesRead < 0) {
        return false;
      }
      end += bytesRead;
      decompressedBytes += bytesRead;
      if (decompressedBytes > maxBodyBytes) {
        throw invalid("Message set decompresses to more than " + maxBodyBytes + " bytes");
      }
    }
    return true;
  }

  private void grow(int minCapacity) {
    int newCapacity =
        Math.max(
            MIN_WINDOW_BYTES,
            Math.min(minCapacity, Math.max(INITIAL_WINDOW_BYTES, array.length * 2)));
    array = Arrays.copyOf(array, newCapacity);
    window = Unpooled.wrappedBuffer(array);
  }

  private InvalidRecordException invalid(String problem) {
    return InvalidRecordException.invalid(
        wrapper.index(), problem + " in the entry with offset " + wrapper.offset());
  }

  private InvalidRecordException decompressionFailure(Exception cause) {
    return new InvalidRecordException(
        wrapper.index(),
        wrapper.compression()
            + " message set with last offset "
            + wrapper.offset()
            + " cannot be decompressed",
        cause);
  }
}
