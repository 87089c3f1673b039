package io.castellan.server.kafka.telemetry;

import io.castellan.kafka.protocol.DecodeException;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * Reads a message of protocol buffers field by field: ask for the {@link #next}, then either take
 * its value or {@link #skip} it. Belongs to one thread.
 *
 * @see <a href="https://protobuf.dev/programming-guides/encoding/">the encoding</a>
 */
final class Protobuf {
  private static final int VARINT = 0;
  private static final int FIXED_64 = 1;
  private static final int BYTES = 2;
  private static final int FIXED_32 = 5;
  private static final int MAX_VARINT_BITS = 64;

  private final ByteBuf in;
  private int wireType;

  Protobuf(ByteBuf in) {
    this.in = in;
  }

  /** A reader of the same remaining bytes, which moves on its own. */
  Protobuf duplicate() {
    return new Protobuf(in.duplicate());
  }

  /** The number of the next field; 0 when the message is over. */
  int next() {
    if (!in.isReadable()) {
      return 0;
    }
    long tag = varint();
    wireType = (int) (tag & 7);
    long field = tag >>> 3;
    if (field <= 0 || field > Integer.MAX_VALUE) {
      throw new DecodeException("protobuf field: " + field + " (expected: > 0)");
    }
    return (int) field;
  }

  /** A whole number that is written in as few bytes as it needs. */
  long number() {
    expect(VARINT);
    return varint();
  }

  /** A whole number of eight bytes. */
  long fixed() {
    expect(FIXED_64);
    require(Long.BYTES);
    return in.readLongLE();
  }

  /** A decimal number. */
  double decimal() {
    return Double.longBitsToDouble(fixed());
  }

  /** A text. */
  String text() {
    ByteBuf bytes = region();
    return bytes.toString(StandardCharsets.UTF_8);
  }

  /** A message inside this one. */
  Protobuf message() {
    return new Protobuf(region());
  }

  private ByteBuf region() {
    expect(BYTES);
    long length = varint();
    if (length < 0 || length > in.readableBytes()) {
      throw new DecodeException(
          "protobuf length: " + length + " (expected: <= " + in.readableBytes() + ")");
    }
    return in.readSlice((int) length);
  }

  /** Pass over the value, whatever it is. */
  void skip() {
    switch (wireType) {
      case VARINT -> varint();
      case FIXED_64 -> fixed();
      case BYTES -> region();
      case FIXED_32 -> {
        require(Integer.BYTES);
        in.skipBytes(Integer.BYTES);
      }
      default -> throw new DecodeException("protobuf wire type: " + wireType);
    }
  }

  private void expect(int type) {
    if (wireType != type) {
      throw new DecodeException("protobuf wire type: " + wireType + " (expected: " + type + ")");
    }
  }

  private void require(int bytes) {
    if (in.readableBytes() < bytes) {
      throw new DecodeException(
          "protobuf ends after " + in.readableBytes() + " bytes (expected: " + bytes + ")");
    }
  }

  private long varint() {
    long value = 0;
    for (int shift = 0; shift < MAX_VARINT_BITS; shift += 7) {
      require(1);
      byte part = in.readByte();
      value |= (long) (part & 0x7f) << shift;
      if (part >= 0) {
        return value;
      }
    }
    throw new DecodeException("protobuf number: longer than 10 bytes");
  }
}
