package io.castellan.server.logs;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The parts of a record's value that outlive damage to the rest of its batch. Each fragment begins
 * with a magic number, its length, its place in the log and its own checksum, so it is found
 * whatever has happened to the bytes around it.
 */
public final class Fragments {
  /**
   * The magic number (5), the length (4), the record's offset above the position (8) and the
   * checksum (4).
   */
  public static final int HEADER_BYTES = 21;

  private static final int POSITION_BITS = 20;

  /** A fragment that begins later does not keep its position. */
  private static final int MAX_POSITION = (1 << POSITION_BITS) - 1;

  /** What a salvaged value has in place of each byte outside its intact fragments. */
  public static final byte LOST = 0;

  /** Release 0.3 reads a header as an entry for a queue that does not exist, and skips it. */
  private static final byte MAGIC_BYTE = 4;

  private static final int MAGIC_INT = 0xf7a6c3e9;

  /** The first four bytes of the magic number. No two occurrences can overlap. */
  private static final int MAGIC_PREFIX = MAGIC_BYTE << 24 | MAGIC_INT >>> 8;

  private static final int LENGTH = 5;
  private static final int LOCATION = 9;
  private static final int CHECKSUM = 17;

  private Fragments() {}

  /** Begins a fragment in a buffer that holds one value, and returns its position. */
  public static int begin(ByteBuf value, long offset) {
    int position = value.writerIndex();
    value
        .writeByte(MAGIC_BYTE)
        .writeInt(MAGIC_INT)
        .writeInt(0)
        .writeLong(offset << POSITION_BITS | Math.min(position, MAX_POSITION))
        .writeInt(0);
    return position;
  }

  public static void end(ByteBuf value, int position) {
    int length = value.writerIndex() - position;
    value.setInt(position + LENGTH, length);
    value.setInt(position + CHECKSUM, checksum(value, position, length));
  }

  public static boolean beginsAt(ByteBuf bytes, int index) {
    return bytes.getByte(index) == MAGIC_BYTE && bytes.getInt(index + 1) == MAGIC_INT;
  }

  /** Returns whether some content has what {@link #salvage} would take for a fragment. */
  public static boolean occursIn(byte[] content) {
    ByteBuf bytes = Unpooled.wrappedBuffer(content);
    for (int index = 0; index <= content.length - LENGTH; index++) {
      if (content[index] == MAGIC_BYTE && beginsAt(bytes, index)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns content without the magic number: a zero follows wherever its first four bytes occur.
   */
  public static byte[] escape(byte[] content) {
    return recode(content, true);
  }

  /** Reverses {@link #escape}. */
  public static byte[] unescape(byte[] escaped) {
    return recode(escaped, false);
  }

  private static byte[] recode(byte[] bytes, boolean escapes) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(0);
    int from = 0;
    for (int index = 0, lastFour = 0; index < bytes.length; index++) {
      lastFour = lastFour << 8 | (bytes[index] & 0xff);
      if (lastFour == MAGIC_PREFIX) {
        out.write(bytes, from, index + 1 - from);
        from = index + 1;
        if (escapes) {
          out.write(0);
        } else {
          from++;
        }
      }
    }
    if (from == 0) {
      return bytes;
    }
    out.write(bytes, from, bytes.length - from);
    return out.toByteArray();
  }

  /** Returns the offset of the record that a fragment was written for. */
  public static long offset(ByteBuf bytes, int index) {
    return bytes.getLong(index + LOCATION) >>> POSITION_BITS;
  }

  private static int checksum(ByteBuf bytes, int index, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.internalNioBuffer(index, CHECKSUM));
    crc.update(bytes.internalNioBuffer(index + HEADER_BYTES, length - HEADER_BYTES));
    return (int) crc.getValue();
  }

  /**
   * Returns, by offset, what damaged bytes still have of the values in a range of offsets.
   * Fragments keep their positions, so an index into a value never leads to other content.
   */
  public static NavigableMap<Long, byte[]> salvage(
      ByteBuf damaged, long fromOffset, long endOffset) {
    Map<Long, ByteBuf> values = new HashMap<>();
    int end = damaged.writerIndex();
    for (int index = 0; index <= end - HEADER_BYTES; index++) {
      if (!beginsAt(damaged, index)) {
        continue;
      }
      int length = damaged.getInt(index + LENGTH);
      long location = damaged.getLong(index + LOCATION);
      long offset = location >>> POSITION_BITS;
      if (offset >= fromOffset
          && offset < endOffset
          && length >= HEADER_BYTES
          && length <= end - index
          && checksum(damaged, index, length) == damaged.getInt(index + CHECKSUM)) {
        ByteBuf value = values.computeIfAbsent(offset, first -> Unpooled.buffer());
        int position = (int) (location & MAX_POSITION);
        if (position >= value.writerIndex() || position == MAX_POSITION) {
          value
              .writeZero(Math.max(0, position - value.writerIndex()))
              .writeBytes(damaged, index, length);
        }
        index += length - 1;
      }
    }
    NavigableMap<Long, byte[]> salvaged = new TreeMap<>();
    values.forEach((offset, value) -> salvaged.put(offset, ByteBufUtil.getBytes(value)));
    return salvaged;
  }
}
