package io.castellan.kafka.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A small immutable byte string in a message, such as a member's subscription or a SASL token.
 *
 * <p>The bytes are copied out of the frame when they are read, so they stay valid after the frame
 * is released. Record batches are too large to copy and use {@code RecordsPayload} instead.
 * Messages avoid {@code byte[]} because arrays are mutable and make a Java record compare by
 * identity.
 */
public final class Bytes {

  /** The empty byte string. */
  public static final Bytes EMPTY = new Bytes(new byte[0]);

  private final byte[] bytes;

  private Bytes(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Wraps the array without copying it. The caller must not modify it afterwards. */
  public static Bytes wrap(byte[] bytes) {
    return bytes.length == 0 ? EMPTY : new Bytes(bytes);
  }

  /** Copies the buffer's readable bytes without changing its indexes. */
  public static Bytes copyOf(ByteBuf buffer) {
    return wrap(ByteBufUtil.getBytes(buffer));
  }

  /** Copies the buffer's remaining bytes without changing its position. */
  public static Bytes copyOf(ByteBuffer buffer) {
    byte[] copy = new byte[buffer.remaining()];
    buffer.get(buffer.position(), copy);
    return wrap(copy);
  }

  /** Returns the number of bytes. */
  public int size() {
    return bytes.length;
  }

  /** Returns a copy of the bytes. */
  public byte[] toByteArray() {
    return bytes.clone();
  }

  /** Returns a read-only view of the bytes, which does not need to be released. */
  public ByteBuf asByteBuf() {
    return Unpooled.wrappedBuffer(bytes).asReadOnly();
  }

  /** Appends all bytes to a buffer. */
  public void writeTo(ByteBuf target) {
    target.writeBytes(bytes);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /**
   * Returns a string that shows only the number of bytes, so that contents such as SASL tokens and
   * member assignments never reach the logs.
   */
  @Override
  public String toString() {
    return "Bytes[" + bytes.length + "]";
  }
}
