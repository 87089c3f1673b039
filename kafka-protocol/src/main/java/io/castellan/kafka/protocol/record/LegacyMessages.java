package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A view of one magic 0 or magic 1 log entry, as written before Kafka 0.11: either a single message
 * or a wrapper message that contains a compressed message set.
 *
 * <pre>
 *  0 offset int64 (of the last message inside)   12 crc uint32 (CRC-32 over what follows)
 *  8 size int32                                  16 magic int8, 17 attributes int8
 *    magic 1 only: 18 timestamp int64            then key and value, each int32 length (-1 null) and bytes
 * </pre>
 *
 * <p>This view supports iteration, validation, and lookup by offset and timestamp. That is enough
 * for log recovery and for Fetch version 4 and later, which returns stored messages unchanged.
 * {@link LegacyReader} reads the inner messages and {@link LegacySetBuilder} writes them.
 */
public final class LegacyMessages {
  /**
   * The minimum size of a magic 0 message, excluding offset and size: checksum, magic, attributes
   * and two lengths.
   */
  public static final int MIN_MESSAGE_SIZE = 14;

  /** The minimum size of a magic 1 message, excluding offset and size. */
  public static final int MIN_MESSAGE_SIZE_V1 = 22;

  static final int CRC_OFFSET = 12;
  static final int ATTRIBUTES_OFFSET = 17;
  static final int TIMESTAMP_OFFSET = 18;
  private static final int KEY_OFFSET_V0 = 18;
  private static final int KEY_OFFSET_V1 = 26;

  private @Nullable ByteBuf buf;
  private int start;

  /** Points this view at the legacy message that starts at the given absolute index. */
  public LegacyMessages wrap(ByteBuf buffer, int index) {
    buf = buffer;
    start = index;
    return this;
  }

  /** Returns the absolute buffer index at which the legacy message starts. */
  public int index() {
    return start;
  }

  /** Returns the offset of the message or, for a wrapper, of its last inner message. */
  public long offset() {
    return buffer().getLong(start);
  }

  /** Returns the size of the legacy message in bytes, including its offset and size fields. */
  public int sizeInBytes() {
    return buffer().getInt(start + RecordBatch.LENGTH_OFFSET) + RecordBatch.LOG_OVERHEAD;
  }

  /** Returns the format version, 0 or 1. */
  public byte magic() {
    return buffer().getByte(start + RecordBatch.MAGIC_OFFSET);
  }

  /**
   * Returns the wrapper's codec, {@link Compression#NONE} for an uncompressed message, or null if
   * the codec id is invalid for this format.
   */
  public @Nullable Compression compression() {
    Compression codec =
        Compression.ofId(buffer().getByte(start + ATTRIBUTES_OFFSET) & RecordBatch.CODEC_MASK);
    // zstd is supported only with magic 2 (KIP-110).
    return codec == Compression.ZSTD ? null : codec;
  }

  /** Returns whether this message is a wrapper that contains a compressed message set. */
  public boolean isCompressed() {
    return (buffer().getByte(start + ATTRIBUTES_OFFSET) & RecordBatch.CODEC_MASK) != 0;
  }

  /**
   * Returns the timestamp type. Magic 0 has no timestamps and is reported as {@code CreateTime}.
   */
  public TimestampType timestampType() {
    return magic() > 0
            && (buffer().getByte(start + ATTRIBUTES_OFFSET) & RecordBatch.TIMESTAMP_TYPE_BIT) != 0
        ? TimestampType.LOG_APPEND_TIME
        : TimestampType.CREATE_TIME;
  }

  /** Returns the key size in bytes, or -1 if the key is null. */
  public int keySize() {
    return buffer().getInt(keyLengthIndex());
  }

  /** Returns the absolute buffer index of the key. */
  int keyIndex() {
    return keyLengthIndex() + 4;
  }

  /**
   * Returns the value size in bytes, or -1 if the value is null. A wrapper's value is the
   * compressed message set.
   */
  public int valueSize() {
    return buffer().getInt(valueLengthIndex());
  }

  /** Returns the absolute buffer index of the value. */
  int valueIndex() {
    return valueLengthIndex() + 4;
  }

  private int keyLengthIndex() {
    return start + (magic() == 0 ? KEY_OFFSET_V0 : KEY_OFFSET_V1);
  }

  private int valueLengthIndex() {
    return keyIndex() + Math.max(keySize(), 0);
  }

  /**
   * Returns the timestamp in milliseconds (for a wrapper, the largest inner timestamp), or -1 if
   * there is none. Always -1 for magic 0.
   */
  public long timestamp() {
    return magic() == 0 ? RecordBatch.NO_TIMESTAMP : buffer().getLong(start + TIMESTAMP_OFFSET);
  }

  /**
   * Verifies the message's checksum, and that its key and value lengths are consistent with its
   * size.
   *
   * @throws InvalidRecordException with kind {@code CORRUPT} if either check fails
   */
  public void ensureValid() throws InvalidRecordException {
    ByteBuf b = buffer();
    int end = start + sizeInBytes();
    if (sizeInBytes() < Records.smallestEntry(magic())) {
      throw InvalidRecordException.corrupt(
          start,
          "Invalid message size: "
              + sizeInBytes()
              + " (expected: >= "
              + Records.smallestEntry(magic())
              + ")");
    }
    int computed = RecordChecksums.crc32(b, start + CRC_OFFSET + 4, end - start - CRC_OFFSET - 4);
    int stored = b.getInt(start + CRC_OFFSET);
    if (computed != stored) {
      throw InvalidRecordException.corrupt(
          start,
          String.format(
              "Message CRC-32 mismatch: stored %08x, computed %08x, offset %d",
              stored, computed, offset()));
    }
    ensureValidLengths();
  }

  /**
   * Verifies that the key and value lengths are consistent with the message size, leaving no extra
   * bytes.
   */
  void ensureValidLengths() throws InvalidRecordException {
    ByteBuf b = buffer();
    int end = start + sizeInBytes();
    int afterKey = skipBytes(b, keyLengthIndex(), end, "key");
    int afterValue = skipBytes(b, afterKey, end, "value");
    if (afterValue != end) {
      throw InvalidRecordException.corrupt(
          start, "Message has " + (end - afterValue) + " unexpected bytes after its value");
    }
  }

  private int skipBytes(ByteBuf b, int index, int end, String fieldName)
      throws InvalidRecordException {
    if (end - index < 4) {
      throw InvalidRecordException.corrupt(start, "Message is truncated before its " + fieldName);
    }
    int length = b.getInt(index);
    if (length < -1 || length > end - index - 4) {
      throw InvalidRecordException.corrupt(
          start,
          "Invalid "
              + fieldName
              + " length: "
              + length
              + " (expected: -1 to "
              + (end - index - 4)
              + ")");
    }
    return index + 4 + Math.max(length, 0);
  }

  ByteBuf buffer() {
    ByteBuf b = buf;
    if (b == null) {
      throw new IllegalStateException("LegacyMessages has no buffer; call wrap() first");
    }
    return b;
  }
}
