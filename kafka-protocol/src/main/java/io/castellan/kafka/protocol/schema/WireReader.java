package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.Uuid;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Reads Kafka's primitive types from a buffer. An instance reads one message and is confined to one
 * thread.
 *
 * <p>Every length in the message is checked against the remaining bytes before any memory is
 * allocated. The total number of array elements is also limited to {@link #MAX_ELEMENTS}. Decoding
 * therefore allocates at most a small multiple of the frame's size. A server can set tighter bounds
 * with {@link MessageDecodeLimits}.
 */
public final class WireReader {

  /**
   * The maximum total number of array elements in one message. It allows for the largest legitimate
   * message: a full UpdateMetadata request for 200,000 partitions, with about eight array elements
   * per partition.
   */
  public static final int MAX_ELEMENTS = 1 << 22;

  /**
   * The longest received string, in bytes, that is certain to fit the protocol's 32767-byte limit
   * when it is serialized again. A string can triple in size, because each invalid UTF-8 byte is
   * decoded as U+FFFD, which encodes to three bytes.
   */
  private static final int MAX_SAFE_STRING_BYTES = Short.MAX_VALUE / 3;

  private final ByteBuf in;
  private final MessageDecodeLimits limits;
  private int elementsLeft = MAX_ELEMENTS;
  private int entries;
  private int copiedBytes;
  private boolean refusesUnknownTags;

  /**
   * Creates a reader that starts at the buffer's reader index. The caller still owns the buffer.
   */
  public WireReader(ByteBuf in) {
    this(in, MessageDecodeLimits.NONE);
  }

  /** Creates a reader that enforces the given limits; see {@link #WireReader(ByteBuf)}. */
  public WireReader(ByteBuf in, MessageDecodeLimits limits) {
    this.in = in;
    this.limits = limits;
  }

  /**
   * Returns the number of array elements and tagged fields read so far that count toward {@link
   * MessageDecodeLimits#maxEntries}.
   */
  public int entries() {
    return entries;
  }

  /**
   * Returns the total size of the strings and byte fields read so far. {@link
   * MessageDecodeLimits#maxCopiedBytes} limits this size.
   */
  public int copiedBytes() {
    return copiedBytes;
  }

  /** Returns the number of unread bytes. */
  public int remaining() {
    return in.readableBytes();
  }

  int position() {
    return in.readerIndex();
  }

  /**
   * Moves the reader back to an earlier position, and resets its counts of decoded elements and
   * copied bytes.
   */
  void rewind(int position) {
    in.readerIndex(position);
    elementsLeft = MAX_ELEMENTS;
    entries = 0;
    copiedBytes = 0;
  }

  public boolean readBoolean() {
    return readByte() != 0;
  }

  public byte readByte() {
    requireReadable(1);
    return in.readByte();
  }

  public short readShort() {
    requireReadable(2);
    return in.readShort();
  }

  public int readUnsignedShort() {
    requireReadable(2);
    return in.readUnsignedShort();
  }

  public int readInt() {
    requireReadable(4);
    return in.readInt();
  }

  public long readLong() {
    requireReadable(8);
    return in.readLong();
  }

  public double readDouble() {
    requireReadable(8);
    return in.readDouble();
  }

  public Uuid readUuid() {
    requireReadable(16);
    long mostSignificantBits = in.readLong();
    long leastSignificantBits = in.readLong();
    return mostSignificantBits == 0 && leastSignificantBits == 0
        ? Uuid.ZERO
        : new Uuid(mostSignificantBits, leastSignificantBits);
  }

  /**
   * Reads an unsigned varint: seven bits per byte, least significant group first.
   *
   * @return the value, which is negative if it is 2^31 or more
   */
  public int readUnsignedVarint() {
    byte first = readByte();
    if (first >= 0) {
      return first;
    }
    int value = first & 0x7f;
    for (int shift = 7; shift <= 28; shift += 7) {
      byte b = readByte();
      value |= (b & 0x7f) << shift;
      if (b >= 0) {
        return value;
      }
    }
    throw new DecodeException("varint is longer than 5 bytes");
  }

  /** Reads a string with an int16 length prefix, where -1 means null. */
  public @Nullable String readString() {
    return decodeString(readShort());
  }

  /** Reads a compact string, whose prefix is a varint of the length plus one; 0 means null. */
  public @Nullable String readCompactString() {
    return decodeString(readCompactLength());
  }

  /** Reads bytes with an int32 length prefix, where -1 means null. */
  public @Nullable Bytes readBytes() {
    return decodeBytes(readInt());
  }

  /** Reads compact bytes, whose prefix is a varint of the length plus one; 0 means null. */
  public @Nullable Bytes readCompactBytes() {
    return decodeBytes(readCompactLength());
  }

  /**
   * Reads record batches with an int32 length prefix, where -1 means null. The result is a view of
   * the buffer.
   */
  public @Nullable RecordsPayload readRecords() {
    return decodeRecords(readInt());
  }

  /**
   * Reads record batches with a compact length prefix, where 0 means null. The result is a view of
   * the buffer.
   */
  public @Nullable RecordsPayload readCompactRecords() {
    return decodeRecords(readCompactLength());
  }

  /**
   * Reads an array's length prefix, encoded as an int32.
   *
   * @param minElementBytes the minimum encoded size of an element, used to validate the length
   * @return the length, or -1 for a null array
   */
  public int readArrayLength(int minElementBytes) {
    return checkArrayLength(readInt(), minElementBytes, true);
  }

  /**
   * Reads an array's length prefix in the compact (varint) encoding.
   *
   * @param minElementBytes the minimum encoded size of an element, used to validate the length
   * @return the length, or -1 for a null array
   */
  public int readCompactArrayLength(int minElementBytes) {
    return checkArrayLength(readCompactLength(), minElementBytes, true);
  }

  /**
   * Reads the length prefix of an array whose elements are int32 values. Returns -1 for a null
   * array.
   */
  int readIntArrayLength(boolean compact) {
    return checkArrayLength(
        compact ? readCompactLength() : readInt(), Integer.BYTES, limits.countsIntegers());
  }

  /** Reads the size of a tagged field and checks it against the remaining bytes. */
  public int readTagSize() {
    addEntries(1);
    return checkLength(readUnsignedVarint(), in.readableBytes());
  }

  /** Skips the given number of bytes, such as the value of an unknown tag. */
  public void skip(int bytes) {
    requireReadable(bytes);
    in.skipBytes(bytes);
  }

  /** Makes an unknown tagged field an error. Only the interpreted codec observes this. */
  WireReader refuseUnknownTags() {
    refusesUnknownTags = true;
    return this;
  }

  void skipUnknownTag(int tag, int size) {
    if (refusesUnknownTags) {
      throw new DecodeException("unknown tagged field: " + Integer.toUnsignedString(tag));
    }
    skip(size);
  }

  private int readCompactLength() {
    int lengthPlusOne = readUnsignedVarint();
    if (lengthPlusOne < 0) {
      throw DecodeException.length(Integer.toUnsignedLong(lengthPlusOne) - 1, in.readableBytes());
    }
    return lengthPlusOne - 1;
  }

  private @Nullable String decodeString(int length) {
    if (length <= 0) {
      return isNullLength(length) ? null : "";
    }
    checkLength(length, Math.min(in.readableBytes(), Short.MAX_VALUE));
    addCopiedBytes(length);
    String text = in.toString(in.readerIndex(), length, StandardCharsets.UTF_8);
    if (length > MAX_SAFE_STRING_BYTES && ByteBufUtil.utf8Bytes(text) > Short.MAX_VALUE) {
      // The string contained invalid UTF-8. Each invalid byte was decoded as U+FFFD, which encodes
      // to three bytes, so the string would now exceed the 32767-byte limit if it were serialized
      // again.
      throw new DecodeException("invalid string: " + length + " bytes (expected: UTF-8)");
    }
    in.skipBytes(length);
    return text;
  }

  private @Nullable Bytes decodeBytes(int length) {
    if (isNullLength(length)) {
      return null;
    }
    checkLength(length, in.readableBytes());
    addCopiedBytes(length);
    byte[] bytes = ByteBufUtil.getBytes(in, in.readerIndex(), length);
    in.skipBytes(length);
    return Bytes.wrap(bytes);
  }

  private @Nullable RecordsPayload decodeRecords(int length) {
    if (isNullLength(length)) {
      return null;
    }
    return new BufferedRecords(in.readSlice(checkLength(length, in.readableBytes())));
  }

  private int checkArrayLength(int length, int minElementBytes, boolean areEntries) {
    if (isNullLength(length)) {
      return -1;
    }
    int maxElements = in.readableBytes() / minElementBytes;
    if (areEntries && length <= maxElements) {
      addEntries(length);
    }
    checkLength(length, Math.min(maxElements, elementsLeft));
    elementsLeft -= length;
    return length;
  }

  private void addEntries(int count) {
    if (count > limits.maxEntries() - entries) {
      throw new MessageLimitExceededException(
          MessageLimitExceededException.Limit.ENTRIES, limits.maxEntries());
    }
    entries += count;
  }

  private void addCopiedBytes(int count) {
    if (count > limits.maxCopiedBytes() - copiedBytes) {
      throw new MessageLimitExceededException(
          MessageLimitExceededException.Limit.COPIED_BYTES, limits.maxCopiedBytes());
    }
    copiedBytes += count;
  }

  private static boolean isNullLength(int length) {
    if (length < -1) {
      throw new DecodeException("length: " + length + " (expected: >= -1)");
    }
    return length == -1;
  }

  private static int checkLength(int length, int atMost) {
    if (length < 0 || length > atMost) {
      throw DecodeException.length(Integer.toUnsignedLong(length), atMost);
    }
    return length;
  }

  private void requireReadable(int bytes) {
    if (bytes > in.readableBytes()) {
      throw DecodeException.length(bytes, in.readableBytes());
    }
  }
}
