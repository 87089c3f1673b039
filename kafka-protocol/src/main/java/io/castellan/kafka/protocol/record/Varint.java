package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;

/**
 * Reads and writes the zigzag-encoded variable-length integers used in records. The encoding is the
 * same as protobuf's {@code sint32} and {@code sint64}: seven bits per byte, least significant
 * group first.
 */
public final class Varint {
  /** The maximum size of a 32-bit varint. */
  public static final int MAX_INT_BYTES = 5;

  /** The maximum size of a 64-bit varint. */
  public static final int MAX_LONG_BYTES = 10;

  private Varint() {}

  /**
   * Reads a 32-bit varint at the reader index.
   *
   * @throws InvalidRecordException if the varint is truncated or longer than five bytes
   */
  public static int readInt(ByteBuf in) throws InvalidRecordException {
    int start = in.readerIndex();
    int value = 0;
    for (int shift = 0; shift < 7 * MAX_INT_BYTES; shift += 7) {
      if (!in.isReadable()) {
        throw InvalidRecordException.invalid(start, "Varint is truncated");
      }
      byte b = in.readByte();
      value |= (b & 0x7f) << shift;
      if (b >= 0) {
        return decodeZigZag(value);
      }
    }
    throw InvalidRecordException.invalid(start, "Varint is longer than 5 bytes");
  }

  /**
   * Reads a 64-bit varint at the reader index.
   *
   * @throws InvalidRecordException if the varint is truncated or longer than ten bytes
   */
  public static long readLong(ByteBuf in) throws InvalidRecordException {
    int start = in.readerIndex();
    long value = 0;
    for (int shift = 0; shift < 7 * MAX_LONG_BYTES; shift += 7) {
      if (!in.isReadable()) {
        throw InvalidRecordException.invalid(start, "Varlong is truncated");
      }
      byte b = in.readByte();
      value |= (b & 0x7fL) << shift;
      if (b >= 0) {
        return decodeZigZag(value);
      }
    }
    throw InvalidRecordException.invalid(start, "Varlong is longer than 10 bytes");
  }

  /** Appends a 32-bit varint. */
  public static void writeInt(ByteBuf out, int value) {
    int rest = (value << 1) ^ (value >> 31);
    while ((rest & ~0x7f) != 0) {
      out.writeByte((rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    out.writeByte(rest);
  }

  /** Appends a 64-bit varint. */
  public static void writeLong(ByteBuf out, long value) {
    long rest = (value << 1) ^ (value >> 63);
    while ((rest & ~0x7fL) != 0) {
      out.writeByte((int) (rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    out.writeByte((int) rest);
  }

  /** Returns the number of bytes that {@link #writeInt} writes, from 1 to 5. */
  public static int sizeOf(int value) {
    int zigZag = (value << 1) ^ (value >> 31);
    return (38 - Integer.numberOfLeadingZeros(zigZag | 1)) / 7;
  }

  /** Returns the number of bytes that {@link #writeLong} writes, from 1 to 10. */
  public static int sizeOf(long value) {
    long zigZag = (value << 1) ^ (value >> 63);
    return (70 - Long.numberOfLeadingZeros(zigZag | 1)) / 7;
  }

  static int decodeZigZag(int value) {
    return (value >>> 1) ^ -(value & 1);
  }

  static long decodeZigZag(long value) {
    return (value >>> 1) ^ -(value & 1);
  }
}
