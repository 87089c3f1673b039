package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes Kafka's primitive types to a buffer. An instance writes one message and is confined to one
 * thread.
 *
 * <p>Record batches are not copied into the buffer, unless they are small and {@linkplain
 * RecordsPayload#copyTo offer it}. Only their length is written and their position is recorded, so
 * that {@link OutboundFrame} can send them between two slices of the buffer. The caller owns them
 * until then, even if writing fails.
 */
public final class WireWriter {

  /**
   * The size below which {@link #writeShared} copies already encoded bytes into the output buffer.
   * Copying a small buffer is cheaper than sending it separately.
   */
  private static final int MIN_SHARED_BYTES = 4096;

  /**
   * The buffer size above which Netty grows a buffer in fixed steps instead of doubling it. Fixed
   * steps make the total copying time quadratic. To avoid that, {@link #checkSize} grows such a
   * large buffer by half before it fills up.
   */
  private static final int GROWTH_STEP_BYTES = 4 << 20;

  /**
   * The most record bytes that are copied into one frame. Up to this size, a copy is cheaper than
   * the further buffers and system calls of a frame in parts. The limit also bounds the memory held
   * for a peer that stops reading.
   */
  private static final int MAX_COPIED_BYTES = 32 * 1024;

  private final ByteBuf out;
  private final boolean framed;
  private final int maxBytes;
  private final List<OutboundFrame.RecordsInsertion> insertions = new ArrayList<>(0);
  private final ErrorCounts errorCounts = new ErrorCounts();
  private final List<RecordsPayload> copied = new ArrayList<>(0);
  private int copiedBytes;
  private int openTags;

  /** Creates a writer that appends to a buffer. The caller still owns the buffer. */
  public WireWriter(ByteBuf out) {
    this(out, false);
  }

  WireWriter(ByteBuf out, boolean framed) {
    this(out, framed, Integer.MAX_VALUE);
  }

  /**
   * Creates a writer with a size limit.
   *
   * @param framed whether the output is for an {@link OutboundFrame}; if so, large pre-encoded
   *     buffers are referenced instead of copied
   * @param maxBytes the maximum size of the output, which {@link #checkSize} enforces
   */
  WireWriter(ByteBuf out, boolean framed, int maxBytes) {
    this.out = out;
    this.framed = framed;
    this.maxBytes = maxBytes;
  }

  /**
   * Checks that the message written so far does not exceed its maximum size. Called after each
   * array element, so that writing stops soon after the limit is reached.
   *
   * @throws MessageLimitExceededException if the buffer exceeds the limit
   */
  void checkSize() {
    int size = out.writerIndex();
    if (size > maxBytes) {
      throw new MessageLimitExceededException(
          MessageLimitExceededException.Limit.WRITTEN_BYTES, maxBytes);
    }
    if (size > GROWTH_STEP_BYTES
        && framed
        && out.writableBytes() < GROWTH_STEP_BYTES / 4
        && out.capacity() < Math.min(maxBytes, out.maxCapacity())) {
      out.capacity((int) Math.min(size + size / 2L, Math.min(maxBytes, out.maxCapacity())));
    }
  }

  /**
   * Returns the underlying buffer. It holds all encoded fields except record batches, which are not
   * copied into it.
   */
  public ByteBuf buffer() {
    return out;
  }

  /**
   * Returns the record batches that were not copied into the buffer, in wire order, each with the
   * buffer position at which it must be sent.
   */
  List<OutboundFrame.RecordsInsertion> insertions() {
    return insertions;
  }

  /** Returns the counts of the error codes written so far. */
  public ErrorCounts errorCounts() {
    return errorCounts;
  }

  void writeErrorCode(short code) {
    out.writeShort(code);
    errorCounts.add(code);
  }

  public void writeBoolean(boolean value) {
    out.writeByte(value ? 1 : 0);
  }

  public void writeByte(byte value) {
    out.writeByte(value);
  }

  public void writeShort(short value) {
    out.writeShort(value);
  }

  /**
   * Writes an unsigned 16-bit integer.
   *
   * @throws IllegalArgumentException if the value is out of range
   */
  public void writeUnsignedShort(int value) {
    if ((value & 0xffff) != value) {
      throw new IllegalArgumentException(
          "Value is out of range for uint16: " + value + " (expected: 0 to 65535)");
    }
    out.writeShort(value);
  }

  public void writeInt(int value) {
    out.writeInt(value);
  }

  public void writeLong(long value) {
    out.writeLong(value);
  }

  public void writeDouble(double value) {
    out.writeDouble(value);
  }

  public void writeUuid(Uuid value) {
    out.writeLong(value.mostSignificantBits());
    out.writeLong(value.leastSignificantBits());
  }

  /** Writes an unsigned varint: seven bits per byte, least significant group first. */
  public void writeUnsignedVarint(int value) {
    int rest = value;
    while ((rest & ~0x7f) != 0) {
      out.writeByte((rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    out.writeByte(rest);
  }

  /** Writes a string with an int16 length prefix, or -1 for null. */
  public void writeString(@Nullable String value) {
    if (value == null) {
      out.writeShort(-1);
      return;
    }
    int length = checkedUtf8Length(value);
    out.writeShort(length);
    ByteBufUtil.reserveAndWriteUtf8(out, value, length);
  }

  /** Writes a compact string, whose prefix is a varint of the length plus one, or 0 for null. */
  public void writeCompactString(@Nullable String value) {
    if (value == null) {
      out.writeByte(0);
      return;
    }
    int length = checkedUtf8Length(value);
    writeUnsignedVarint(length + 1);
    ByteBufUtil.reserveAndWriteUtf8(out, value, length);
  }

  /** Writes bytes with an int32 length prefix, or -1 for null. */
  public void writeBytes(@Nullable Bytes value) {
    out.writeInt(value == null ? -1 : value.size());
    if (value != null) {
      value.writeTo(out);
    }
  }

  /** Writes compact bytes, whose prefix is a varint of the length plus one, or 0 for null. */
  public void writeCompactBytes(@Nullable Bytes value) {
    writeUnsignedVarint(value == null ? 0 : value.size() + 1);
    if (value != null) {
      value.writeTo(out);
    }
  }

  /**
   * Writes the size of the record batches as an int32, or -1 for null, and records the buffer
   * position at which the batches will be inserted when the frame is sent.
   */
  public void writeRecords(@Nullable RecordsPayload value) {
    out.writeInt(value == null ? -1 : value.sizeInBytes());
    addInsertion(value);
  }

  /**
   * Writes the size of the record batches as a compact length, or 0 for null, and records the
   * buffer position at which the batches will be inserted when the frame is sent.
   */
  public void writeCompactRecords(@Nullable RecordsPayload value) {
    writeUnsignedVarint(value == null ? 0 : value.sizeInBytes() + 1);
    addInsertion(value);
  }

  /**
   * Writes pre-encoded bytes that several messages share. A large buffer is sent without being
   * copied.
   *
   * @param value the bytes. This writer takes ownership of the buffer and releases it once it is
   *     sent. The buffer must be garbage-collectable, because a failed write might never release it
   */
  public void writeShared(ByteBuf value) {
    if (framed && value.readableBytes() >= MIN_SHARED_BYTES) {
      addInsertion(RecordsPayload.of(value));
    } else {
      out.writeBytes(value);
      value.release();
    }
  }

  /** Writes an array's length prefix as an int32; -1 means a null array. */
  public void writeArrayLength(int count) {
    out.writeInt(count);
  }

  /**
   * Writes an array's length prefix in the compact (varint) encoding. A count of -1 means a null
   * array.
   */
  public void writeCompactArrayLength(int count) {
    writeUnsignedVarint(count + 1);
  }

  /**
   * Starts a tagged field. Write its value next, then call {@link #endTag}.
   *
   * @return the position to pass to {@code endTag}
   */
  public int beginTag(int tag) {
    writeUnsignedVarint(tag);
    openTags++;
    int start = out.writerIndex();
    out.writeByte(0);
    return start;
  }

  /**
   * Ends a tagged field by writing its size before its value. {@link #beginTag} reserved one byte
   * for the size, which is enough for values under 128 bytes. A longer value is moved to make space
   * for a longer size.
   */
  public void endTag(int start) {
    openTags--;
    int size = out.writerIndex() - start - 1;
    if (size < 0x80) {
      out.setByte(start, size);
      return;
    }
    ByteBuf value = out.copy(start + 1, size);
    try {
      out.writerIndex(start);
      writeUnsignedVarint(size);
      out.writeBytes(value);
    } finally {
      value.release();
    }
  }

  private void addInsertion(@Nullable RecordsPayload value) {
    if (value == null) {
      return;
    }
    if (openTags > 0) {
      throw new IllegalStateException("Record batches cannot be written inside a tagged field");
    }
    int size = value.sizeInBytes();
    if (framed && (size == 0 || (size <= MAX_COPIED_BYTES - copiedBytes && value.copyTo(out)))) {
      copied.add(value);
      copiedBytes += size;
    } else {
      insertions.add(new OutboundFrame.RecordsInsertion(out.writerIndex(), value));
    }
  }

  /** Releases the record batches that are in the buffer, once the frame is complete. */
  void releaseCopied() {
    for (RecordsPayload records : copied) {
      records.release();
    }
  }

  private static int checkedUtf8Length(String value) {
    int length = ByteBufUtil.utf8Bytes(value);
    if (length > Short.MAX_VALUE) {
      throw new IllegalArgumentException(
          "String is too long: " + length + " bytes (expected: <= 32767)");
    }
    return length;
  }
}
