package io.castellan.zk.protocol.jute;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads Jute values from a buffer, advancing its reader index. Not thread-safe. It never retains or
 * releases the buffer.
 *
 * <p>Each method takes the field's name, for the {@link JuteException} that it throws if the data
 * is truncated or a length is invalid. No method allocates more than a small multiple of the
 * remaining bytes.
 */
public final class JuteReader {
  private static final byte[] NO_BYTES = {};
  private static final int NULL_LENGTH = -1;
  private static final int INITIAL_LIST_CAPACITY = 16;

  private final ByteBuf buf;
  private final int maxLengthBytes;

  /** Creates a reader with the default length limit. */
  public JuteReader(ByteBuf buf) {
    this(buf, JuteLimits.DEFAULT_MAX_LENGTH_BYTES);
  }

  /**
   * Creates a reader with the given length limit.
   *
   * @param maxLengthBytes the maximum length of a string or byte array; see {@link
   *     JuteLimits#maxLengthBytes}
   */
  public JuteReader(ByteBuf buf, int maxLengthBytes) {
    this.buf = buf;
    this.maxLengthBytes = maxLengthBytes;
  }

  /** Reads one element of a vector. */
  @FunctionalInterface
  public interface Element<T> {
    T read(JuteReader reader);
  }

  /** Returns the number of unread bytes. */
  public int remaining() {
    return buf.readableBytes();
  }

  /** Reads a one-byte boolean; any nonzero value is true. */
  public boolean readBoolean(String field) {
    requireReadable(field, Byte.BYTES);
    return buf.readByte() != 0;
  }

  public byte readByte(String field) {
    requireReadable(field, Byte.BYTES);
    return buf.readByte();
  }

  public int readInt(String field) {
    requireReadable(field, Integer.BYTES);
    return buf.readInt();
  }

  public long readLong(String field) {
    requireReadable(field, Long.BYTES);
    return buf.readLong();
  }

  /** Returns the next int without advancing the reader index. */
  public int peekInt(String field) {
    requireReadable(field, Integer.BYTES);
    return buf.getInt(buf.readerIndex());
  }

  /** Reads a string that must not be null. */
  public String readString(String field) {
    String value = readNullableString(field);
    if (value == null) {
      throw JuteException.of(field + " length", NULL_LENGTH, ">= 0");
    }
    return value;
  }

  /** Reads a string; a null one reads as {@link JuteNullStringMarker#MARKER}. */
  public String readStringOrMarker(String field) {
    String value = readNullableString(field);
    return value == null ? JuteNullStringMarker.MARKER : value;
  }

  /** Reads a nullable string. Invalid UTF-8 bytes are decoded as U+FFFD. */
  public @Nullable String readNullableString(String field) {
    int length = readLength(field);
    if (length == NULL_LENGTH) {
      return null;
    }
    String value = buf.toString(buf.readerIndex(), length, StandardCharsets.UTF_8);
    buf.skipBytes(length);
    return value;
  }

  /** Reads a nullable byte array, returning a copy that the caller owns. */
  public byte @Nullable [] readBuffer(String field) {
    int length = readLength(field);
    if (length == NULL_LENGTH) {
      return null;
    }
    if (length == 0) {
      return NO_BYTES;
    }
    byte[] bytes = new byte[length];
    buf.readBytes(bytes);
    return bytes;
  }

  /**
   * Returns a reader over the contents of the next byte array. The new reader shares this reader's
   * buffer and is valid only as long as that buffer is.
   */
  public JuteReader readNested(String field) {
    int length = readLength(field);
    if (length == NULL_LENGTH) {
      throw JuteException.of(field + " length", NULL_LENGTH, ">= 0");
    }
    return new JuteReader(buf.readSlice(length), maxLengthBytes);
  }

  /**
   * Reads a vector, returning an empty list if it is null.
   *
   * @param minElementBytes the minimum serialized size of an element, used to validate the element
   *     count
   */
  public <T> List<T> readList(String field, int minElementBytes, Element<T> element) {
    List<T> list = readNullableList(field, minElementBytes, element);
    return list == null ? List.of() : list;
  }

  /**
   * Reads a vector like {@link #readList}, but returns null for a null vector. The list is
   * unmodifiable.
   */
  public <T> @Nullable List<T> readNullableList(
      String field, int minElementBytes, Element<T> element) {
    int count = readInt(field + " count");
    if (count == NULL_LENGTH) {
      return null;
    }
    int maxCount = buf.readableBytes() / minElementBytes;
    if (count < 0 || count > maxCount) {
      throw JuteException.of(field + " count", count, "0.." + maxCount);
    }
    if (count == 0) {
      return List.of();
    }
    if (count == 1) {
      return List.of(element.read(this));
    }
    List<T> list = new ArrayList<>(Math.min(count, INITIAL_LIST_CAPACITY));
    for (int i = 0; i < count; i++) {
      list.add(element.read(this));
    }
    return Collections.unmodifiableList(list);
  }

  /** Reads a vector of strings, none of which may be null; a null vector reads as empty. */
  public List<String> readStrings(String field) {
    return readList(field, Integer.BYTES, reader -> reader.readString(field));
  }

  private int readLength(String field) {
    requireReadable(field, Integer.BYTES);
    int length = buf.readInt();
    if (length == NULL_LENGTH) {
      return length;
    }
    int maxLength = Math.min(maxLengthBytes, buf.readableBytes());
    if (length < 0 || length > maxLength) {
      throw JuteException.of(field + " length", length, "<= " + maxLength);
    }
    return length;
  }

  private void requireReadable(String field, int bytes) {
    if (buf.readableBytes() < bytes) {
      throw JuteException.of(field + " bytes left", buf.readableBytes(), ">= " + bytes);
    }
  }
}
