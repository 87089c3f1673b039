package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a magic 2 batch one at a time, decompressing them if necessary.
 *
 * <pre>{@code
 * try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, maxRecordBytes)) {
 *   reader.open(batch);
 *   while (reader.next()) { use(reader.record()); }
 * }
 * }</pre>
 *
 * <p>Uncompressed records are read in place. Compressed records are read through a sliding window
 * of a few KiB, which with {@link Depth#WHOLE} grows to fit the largest record. The window grows
 * only as the codec produces data, so a false record length causes no allocation, and it never
 * grows beyond {@code maxRecordBytes}.
 *
 * <p>The reader validates the format as it goes, including that the batch contains exactly {@code
 * recordsCount} records and no trailing bytes.
 *
 * <p>Reusable across batches, but not thread-safe. It must be closed, because codecs use native
 * memory.
 */
public final class RecordReader implements Closeable {
  /** Selects how much of each record the reader exposes. */
  public enum Depth {
    /** Exposes the key, value and headers as well as the record's metadata. */
    WHOLE,
    /**
     * Exposes only offsets, timestamps and sizes. Keys, values and headers are skipped, so a record
     * of any size needs only the minimum window.
     */
    SHAPE
  }

  private static final int WINDOW_BYTES = 16 * 1024;

  /**
   * The maximum decompressed size of a batch, equal to the largest record that Apache Kafka can
   * hold. It bounds the CPU time that a decompression bomb can consume.
   */
  static final long MAX_BODY_BYTES = Integer.MAX_VALUE - 8;

  private static final byte[] NOTHING = {};

  private final Record record = new Record();
  private final Depth depth;
  private final int maxRecordBytes;
  private final RecordBatch batch = new RecordBatch();
  private int maxExpandedBytes = Integer.MAX_VALUE;
  private @Nullable InputStream in;
  private byte[] array = NOTHING;
  private ByteBuf window = Unpooled.EMPTY_BUFFER;
  private int at;
  private int end;
  private int left;
  private int ordinal;
  private long expanded;
  private int count;
  private boolean appendTime;

  /**
   * Creates a reader.
   *
   * @param maxRecordBytes the maximum decompressed size of a record that {@link Depth#WHOLE} holds
   *     in memory; it does not apply to uncompressed batches, which are already in memory
   */
  public RecordReader(Depth depth, int maxRecordBytes) {
    this.depth = depth;
    this.maxRecordBytes = maxRecordBytes;
  }

  /**
   * Sets the maximum decompressed size of a record in a compressed batch, for either {@link Depth}.
   */
  public RecordReader maxExpandedBytes(int bytes) {
    maxExpandedBytes = bytes;
    return this;
  }

  /**
   * Positions the reader before the first record of a batch. The batch must fit in its buffer,
   * which {@link Records} guarantees.
   *
   * @throws InvalidRecordException if the codec is unknown or the compression header is invalid
   */
  public RecordReader open(RecordBatch from) throws InvalidRecordException {
    close();
    batch.wrap(from.buffer(), from.index());
    ordinal = 0;
    expanded = 0;
    count = batch.recordsCount();
    appendTime = batch.timestampType() == TimestampType.LOG_APPEND_TIME;
    if (count < 0) {
      throw invalid("Invalid record count: " + count + " (expected: >= 0)");
    }
    Compression codec = batch.compression();
    if (codec == null) {
      throw invalid(
          "Unknown compression codec id: "
              + (batch.attributes() & RecordBatch.CODEC_MASK)
              + " (expected: 0 to 4)");
    }
    int bodyIndex = batch.index() + RecordBatch.HEADER_SIZE;
    int bodyBytes = batch.sizeInBytes() - RecordBatch.HEADER_SIZE;
    if (codec == Compression.NONE) {
      window = batch.buffer();
      at = bodyIndex;
      end = bodyIndex + bodyBytes;
      return this;
    }
    if (array.length == 0) {
      array = new byte[WINDOW_BYTES];
    }
    window = Unpooled.wrappedBuffer(array);
    at = 0;
    end = 0;
    try {
      in = codec.newInputStream(batch.buffer(), bodyIndex, bodyBytes);
    } catch (IOException e) {
      throw undecodable(e);
    }
    return this;
  }

  /**
   * Advances to the next record.
   *
   * @return false if there are no more records
   * @throws InvalidRecordException if a record is malformed or the batch has trailing bytes; the
   *     rest of the batch cannot be read
   */
  public boolean next() throws InvalidRecordException {
    if (ordinal == count) {
      if (ensure(1)) {
        throw invalid("Unexpected bytes after the last of " + count + " records");
      }
      return false;
    }
    int length = recordLength();
    left = length;
    if (in != null && length > maxExpandedBytes) {
      throw invalid(
          "Invalid record length: " + length + " (expected: <= " + maxExpandedBytes + ")");
    }
    if (depth == Depth.WHOLE) {
      if (in != null && length > maxRecordBytes) {
        throw invalid(
            "Invalid record length: " + length + " (expected: <= " + maxRecordBytes + ")");
      }
      if (!ensure(length)) {
        throw invalid(
            "Invalid record length: "
                + length
                + " (expected: <= "
                + (end - at)
                + ", the bytes remaining)");
      }
    }
    parse(length);
    ordinal++;
    return true;
  }

  /** Returns a view of the current record. The same instance is reused for every record. */
  public Record record() {
    return record;
  }

  /** Closes the decompression stream and resets the reader, which can be opened again. */
  @Override
  public void close() {
    InputStream open = in;
    in = null;
    window = Unpooled.EMPTY_BUFFER;
    at = 0;
    end = 0;
    ordinal = 0;
    count = 0;
    if (array.length > WINDOW_BYTES) {
      array = NOTHING;
    }
    Compression.closeStream(open);
  }

  private int recordLength() throws InvalidRecordException {
    left = Varint.MAX_INT_BYTES;
    int length = varint("record length");
    if (length < 0) {
      throw invalid("Invalid record length: " + length + " (expected: >= 0)");
    }
    return length;
  }

  private void parse(int length) throws InvalidRecordException {
    record.window = window;
    record.sizeInBytes = Varint.sizeOf(length) + length;
    readByte("attributes");
    long timestampDelta = varlong("timestamp delta");
    record.offsetDelta = varint("offset delta");
    record.offset = batch.baseOffset() + record.offsetDelta;
    record.timestamp = appendTime ? batch.maxTimestamp() : batch.baseTimestamp() + timestampDelta;
    record.keySize = size("key length", -1);
    record.keyIndex = at;
    skip(record.keySize);
    record.valueSize = size("value length", -1);
    record.valueIndex = at;
    skip(record.valueSize);
    int headers = varint("header count");
    // Each header takes at least two bytes.
    if (headers < 0 || headers > left / 2) {
      throw invalid("Invalid header count: " + headers + " (expected: 0 to " + left / 2 + ")");
    }
    record.headerCount = headers;
    record.headersIndex = at;
    for (int i = 0; i < headers; i++) {
      skip(size("header key length", 0));
      skip(size("header value length", -1));
    }
    if (left != 0) {
      throw invalid("Unexpected bytes after the headers: " + left + " (expected: 0)");
    }
    record.endIndex = at;
  }

  private int size(String what, int least) throws InvalidRecordException {
    int size = varint(what);
    if (size < least || size > left) {
      throw invalid("Invalid " + what + ": " + size + " (expected: " + least + " to " + left + ")");
    }
    return size;
  }

  private int varint(String what) throws InvalidRecordException {
    int value = 0;
    for (int shift = 0; shift < 7 * Varint.MAX_INT_BYTES; shift += 7) {
      byte b = readByte(what);
      value |= (b & 0x7f) << shift;
      if (b >= 0) {
        return Varint.unfold(value);
      }
    }
    throw invalid(what + " is longer than 5 bytes");
  }

  private long varlong(String what) throws InvalidRecordException {
    long value = 0;
    for (int shift = 0; shift < 7 * Varint.MAX_LONG_BYTES; shift += 7) {
      byte b = readByte(what);
      value |= (b & 0x7fL) << shift;
      if (b >= 0) {
        return Varint.unfold(value);
      }
    }
    throw invalid(what + " is longer than 10 bytes");
  }

  private byte readByte(String what) throws InvalidRecordException {
    if (left == 0 || (at == end && !ensure(1))) {
      throw invalid(what + " is truncated");
    }
    left--;
    return window.getByte(at++);
  }

  private void skip(int size) throws InvalidRecordException {
    int todo = Math.max(size, 0);
    left -= todo;
    while (todo > end - at) {
      todo -= end - at;
      at = end;
      if (!ensure(1)) {
        throw invalid("Unexpected end of data");
      }
    }
    at += todo;
  }

  /**
   * Makes {@code size} bytes available in the window, starting at {@link #at}. Returns false if the
   * batch has fewer bytes left.
   */
  private boolean ensure(int size) throws InvalidRecordException {
    if (end - at >= size) {
      return true;
    }
    InputStream from = in;
    if (from == null) {
      return false;
    }
    System.arraycopy(array, at, array, 0, end - at);
    end -= at;
    at = 0;
    try {
      while (end < size) {
        if (end == array.length) {
          grow(size);
        }
        int count = from.read(array, end, array.length - end);
        if (count < 0) {
          return false;
        }
        end += count;
        expanded += count;
        if (expanded > MAX_BODY_BYTES) {
          throw invalid("Batch decompresses to more than " + MAX_BODY_BYTES + " bytes");
        }
      }
    } catch (IOException | RuntimeException e) {
      // Codecs report corrupt data with various exception types, which are all handled alike.
      throw undecodable(e);
    }
    return true;
  }

  private void grow(int wanted) {
    byte[] larger = new byte[Math.min(wanted, Math.max(WINDOW_BYTES, array.length * 2))];
    System.arraycopy(array, 0, larger, 0, end);
    array = larger;
    window = Unpooled.wrappedBuffer(larger);
  }

  private InvalidRecordException invalid(String what) {
    return InvalidRecordException.invalid(
        batch.index(),
        what + " in record " + ordinal + " of the batch with base offset " + batch.baseOffset());
  }

  private InvalidRecordException undecodable(Exception cause) {
    return new InvalidRecordException(
        batch.index(),
        batch.compression()
            + " batch with base offset "
            + batch.baseOffset()
            + " cannot be decompressed",
        cause);
  }
}
