package io.castellan.server.kafka.telemetry;

import io.castellan.kafka.protocol.DecodeException;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * Reads a Protocol Buffers message field by field. Call {@link #nextField}, then read the value or
 * {@link #skip} it. Not thread-safe.
 *
 * @see <a href="https://protobuf.dev/programming-guides/encoding/">Protocol Buffers encoding</a>
 */
final class ProtobufReader {
  private static final int VARINT = 0;
  private static final int FIXED_64 = 1;
  private static final int BYTES = 2;
  private static final int FIXED_32 = 5;
  private static final int MAX_VARINT_BITS = 64;

  private final ByteBuf in;
  private int wireType;

  ProtobufReader(ByteBuf in) {
    this.in = in;
  }

  /** Returns an independent reader of the remaining bytes. */
  ProtobufReader duplicate() {
    return new ProtobufReader(in.duplicate());
  }

  /** Returns the next field number, or 0 at the end of the message. */
  int nextField() {
    if (!in.isReadable()) {
      return 0;
    }
    long tag = varint();
    wireType = (int) (tag & 7);
    long field = tag >>> 3;
    if (field <= 0 || field > Integer.MAX_VALUE) {
      throw new DecodeException("Invalid protobuf field number " + field + " (expected: > 0)");
    }
    return (int) field;
  }

  long readVarint() {
    expect(VARINT);
    return varint();
  }

  long readFixed64() {
    expect(FIXED_64);
    require(Long.BYTES);
    return in.readLongLE();
  }

  double readDouble() {
    return Double.longBitsToDouble(readFixed64());
  }

  String readString() {
    ByteBuf bytes = readLengthDelimited();
    return bytes.toString(StandardCharsets.UTF_8);
  }

  /** Returns a reader for the current field, which must be a nested protobuf message. */
  ProtobufReader readMessage() {
    return new ProtobufReader(readLengthDelimited());
  }

  private ByteBuf readLengthDelimited() {
    expect(BYTES);
    long length = varint();
    if (length < 0 || length > in.readableBytes()) {
      throw new DecodeException(
          "Invalid protobuf field length " + length + " (expected: <= " + in.readableBytes() + ")");
    }
    return in.readSlice((int) length);
  }

  /** Skips the current field's value. */
  void skip() {
    switch (wireType) {
      case VARINT -> varint();
      case FIXED_64 -> readFixed64();
      case BYTES -> readLengthDelimited();
      case FIXED_32 -> {
        require(Integer.BYTES);
        in.skipBytes(Integer.BYTES);
      }
      default -> throw new DecodeException("Unsupported protobuf wire type " + wireType);
    }
  }

  private void expect(int type) {
    if (wireType != type) {
      throw new DecodeException(
          "Unexpected protobuf wire type " + wireType + " (expected: " + type + ")");
    }
  }

  private void require(int bytes) {
    if (in.readableBytes() < bytes) {
      throw new DecodeException(
          "Truncated protobuf message: only "
              + in.readableBytes()
              + " bytes remain (expected: "
              + bytes
              + ")");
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
    throw new DecodeException("Protobuf varint is longer than 10 bytes");
  }
}
