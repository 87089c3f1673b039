package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Writes records as a magic 0 or magic 1 message set, for clients older than Kafka 0.11. The result
 * is either a sequence of uncompressed messages or one compressed wrapper message. Headers and
 * producer state do not exist in these formats and are dropped.
 *
 * <p>The set is written at the writer index of the given buffer, which the caller still owns. A
 * builder writes one set, is not thread-safe, and must end with {@link #finish} or {@link
 * #abandon}.
 */
public final class LegacySetBuilder {
  private static final int WRAPPER_V0 = RecordBatch.LOG_OVERHEAD + LegacyMessages.MIN_MESSAGE_SIZE;
  private static final int WRAPPER_V1 =
      RecordBatch.LOG_OVERHEAD + LegacyMessages.MIN_MESSAGE_SIZE_V1;

  private final ByteBuf out;
  private final int start;
  private final int magic;
  private final Compression codec;
  private final TimestampType timestampType;
  private final long appendTimeMs;
  private @Nullable ByteBuf staging;
  private @Nullable OutputStream compressor;
  private long firstOffset = -1;
  private long lastOffset = -1;
  private long maxTimestamp = RecordBatch.NO_TIMESTAMP;
  private int count;

  /**
   * Creates a builder that writes at the buffer's writer index.
   *
   * @param magic 0 or 1
   * @param codec the wrapper's codec, or {@code NONE} for uncompressed messages; these formats do
   *     not support zstd
   * @param timestampType the timestamp type; ignored for magic 0
   * @param appendTimeMs the timestamp of all messages if the type is LogAppendTime; otherwise
   *     ignored
   */
  public LegacySetBuilder(
      ByteBuf out, int magic, Compression codec, TimestampType timestampType, long appendTimeMs) {
    if (magic < 0 || magic > 1 || codec == Compression.ZSTD) {
      throw new IllegalArgumentException(
          "Unsupported message set format: magic "
              + magic
              + ", "
              + codec
              + " (expected: magic 0 or 1, not zstd)");
    }
    this.out = out;
    this.start = out.writerIndex();
    this.magic = magic;
    this.codec = codec;
    this.timestampType = timestampType;
    this.appendTimeMs = appendTimeMs;
    if (codec != Compression.NONE) {
      out.writeZero(magic == 0 ? WRAPPER_V0 : WRAPPER_V1);
    }
  }

  /** Appends a record, keeping its offset. Offsets must be increasing. */
  public LegacySetBuilder append(Record record) {
    if (count == 0) {
      firstOffset = record.offset();
    }
    count++;
    lastOffset = record.offset();
    long timestamp = usesLogAppendTime() ? appendTimeMs : record.timestamp();
    maxTimestamp = Math.max(maxTimestamp, timestamp);
    if (codec == Compression.NONE) {
      write(out, record.offset(), timestamp, record);
      return this;
    }
    ByteBuf to = staging();
    // KIP-31: inner offsets are relative in magic 1, so that the leader does not need to recompress
    // the set to assign offsets.
    write(to, magic == 0 ? record.offset() : record.offset() - firstOffset, timestamp, record);
    OutputStream compressorStream = compressor;
    try {
      if (compressorStream != null) {
        to.readBytes(compressorStream, to.readableBytes());
        to.clear();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to compress message set", e);
    }
    return this;
  }

  /** Returns the number of records appended so far. */
  public int count() {
    return count;
  }

  /**
   * Returns the number of bytes written so far, excluding data that the compressor still buffers.
   */
  public int sizeInBytes() {
    return out.writerIndex() - start;
  }

  /** Completes the message set. If no record was appended, nothing is written. */
  public void finish() {
    if (count == 0) {
      abandon();
      return;
    }
    closeCompressor();
    if (codec != Compression.NONE) {
      int valueLengthIndex = start + (magic == 0 ? WRAPPER_V0 : WRAPPER_V1) - 4;
      writeHeader(out, start, lastOffset, out.writerIndex() - start, codec.id(), maxTimestamp);
      out.setInt(valueLengthIndex - 4, -1)
          .setInt(valueLengthIndex, out.writerIndex() - valueLengthIndex - 4);
      writeCrc(out, start, out.writerIndex());
    }
  }

  /** Discards the message set and restores the buffer's writer index. */
  public void abandon() {
    closeCompressor();
    out.writerIndex(start);
  }

  private boolean usesLogAppendTime() {
    return magic > 0 && timestampType == TimestampType.LOG_APPEND_TIME;
  }

  private void write(ByteBuf to, long offset, long timestamp, Record record) {
    int at = to.writerIndex();
    int size =
        (magic == 0 ? WRAPPER_V0 : WRAPPER_V1)
            + Math.max(record.keySize(), 0)
            + Math.max(record.valueSize(), 0);
    to.ensureWritable(size);
    to.writerIndex(at + (magic == 0 ? WRAPPER_V0 : WRAPPER_V1) - 8);
    writeHeader(to, at, offset, size, Compression.NONE.id(), timestamp);
    to.writeInt(record.keySize());
    if (record.keySize() > 0) {
      to.writeBytes(record.window, record.keyIndex, record.keySize());
    }
    to.writeInt(record.valueSize());
    if (record.valueSize() > 0) {
      to.writeBytes(record.window, record.valueIndex, record.valueSize());
    }
    writeCrc(to, at, to.writerIndex());
  }

  private void writeHeader(
      ByteBuf to, int at, long offset, int size, int codecBits, long timestamp) {
    to.setLong(at, offset)
        .setInt(at + RecordBatch.LENGTH_OFFSET, size - RecordBatch.LOG_OVERHEAD)
        .setByte(at + RecordBatch.MAGIC_OFFSET, magic)
        .setByte(
            at + LegacyMessages.ATTRIBUTES_OFFSET,
            usesLogAppendTime() ? codecBits | RecordBatch.TIMESTAMP_TYPE_BIT : codecBits);
    if (magic > 0) {
      to.setLong(at + LegacyMessages.TIMESTAMP_OFFSET, timestamp);
    }
  }

  private static void writeCrc(ByteBuf to, int at, int end) {
    int from = at + LegacyMessages.CRC_OFFSET + 4;
    to.setInt(at + LegacyMessages.CRC_OFFSET, RecordChecksums.crc32(to, from, end - from));
  }

  private ByteBuf staging() {
    ByteBuf buffer = staging;
    if (buffer == null) {
      try {
        compressor = codec.newOutputStream(out, codec.defaultLevel(), magic);
      } catch (IOException e) {
        throw new UncheckedIOException("Failed to open the compression stream", e);
      }
      buffer = out.alloc().heapBuffer();
      staging = buffer;
    }
    return buffer;
  }

  private void closeCompressor() {
    try {
      if (compressor != null) {
        compressor.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Failed to close the compression stream", e);
    } finally {
      compressor = null;
      if (staging != null) {
        staging.release();
        staging = null;
      }
    }
  }
}
