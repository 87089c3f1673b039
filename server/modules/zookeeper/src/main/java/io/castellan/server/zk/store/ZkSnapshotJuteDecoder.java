package io.castellan.server.zk.store;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.Adler32;
import org.jspecify.annotations.Nullable;

/**
 * Reads Jute values from a snapshot stream and keeps a running checksum. A premature end or an
 * out-of-range length throws {@link JuteException}. Not thread-safe.
 */
final class ZkSnapshotJuteDecoder {
  private static final int BUFFER_BYTES = 1 << 16;

  /**
   * The largest buffer that is allocated before its data has been read. A length field in the
   * snapshot may be corrupt, so the buffer for a longer value grows only as the data is read.
   */
  private static final int MAX_UPFRONT_ALLOCATION_BYTES = 1 << 20;

  private final InputStream in;
  private final int maxLengthBytes;
  private final Adler32 adler = new Adler32();
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int checksummedUpTo;
  private int next;
  private int end;
  private long bufferPosition;

  ZkSnapshotJuteDecoder(InputStream in, int maxLengthBytes) {
    this.in = in;
    this.maxLengthBytes = maxLengthBytes;
  }

  /** Returns the position of the next byte in the uncompressed stream. */
  long position() {
    return bufferPosition + next;
  }

  /** Returns the checksum of all bytes read so far. */
  long checksum() {
    adler.update(buffer, checksummedUpTo, next - checksummedUpTo);
    checksummedUpTo = next;
    return adler.getValue();
  }

  int readInt(String field) throws IOException {
    require(Integer.BYTES, field);
    int value = 0;
    for (int i = 0; i < Integer.BYTES; i++) {
      value = (value << 8) | (buffer[next++] & 0xff);
    }
    return value;
  }

  long readLong(String field) throws IOException {
    long high = readInt(field);
    return (high << Integer.SIZE) | (readInt(field) & 0xffffffffL);
  }

  String readString(String field) throws IOException {
    int length = readLength(field);
    if (length < 0) {
      throw JuteException.of(field + " length", length, ">= 0");
    }
    if (length <= BUFFER_BYTES) {
      require(length, field);
      String text = new String(buffer, next, length, StandardCharsets.UTF_8);
      next += length;
      return text;
    }
    return new String(readBytes(length, field), StandardCharsets.UTF_8);
  }

  /** Reads a string; a null one reads as {@link JuteNullStringMarker#MARKER}. */
  String readStringOrMarker(String field) throws IOException {
    byte[] bytes = readBuffer(field);
    return bytes == null ? JuteNullStringMarker.MARKER : new String(bytes, StandardCharsets.UTF_8);
  }

  byte @Nullable [] readBuffer(String field) throws IOException {
    int length = readLength(field);
    return length < 0 ? null : readBytes(length, field);
  }

  /** Reads a non-negative element count. */
  int readCount(String field) throws IOException {
    int count = readInt(field);
    if (count < 0) {
      throw JuteException.of(field, count, ">= 0");
    }
    return count;
  }

  /** Returns the number of bytes left in the stream, capped at {@code max}. */
  int remainingUpTo(int max) throws IOException {
    fill(max);
    return Math.min(end - next, max);
  }

  private int readLength(String field) throws IOException {
    int length = readInt(field + " length");
    if (length < -1 || length > maxLengthBytes) {
      throw JuteException.of(field + " length", length, "<= " + maxLengthBytes);
    }
    return length;
  }

  private byte[] readBytes(int length, String field) throws IOException {
    byte[] bytes = new byte[Math.min(length, MAX_UPFRONT_ALLOCATION_BYTES)];
    int read = 0;
    while (read < length) {
      if (read == bytes.length) {
        bytes = Arrays.copyOf(bytes, (int) Math.min(length, 2L * bytes.length));
      }
      int part = Math.min(Math.min(bytes.length - read, BUFFER_BYTES), length - read);
      require(part, field);
      System.arraycopy(buffer, next, bytes, read, part);
      next += part;
      read += part;
    }
    return bytes;
  }

  private void require(int bytes, String field) throws IOException {
    if (end - next < bytes) {
      fill(bytes);
      if (end - next < bytes) {
        throw JuteException.of(field + " bytes left", end - next, ">= " + bytes);
      }
    }
  }

  /** Reads until the buffer holds at least the given number of bytes or the stream ends. */
  private void fill(int minBytes) throws IOException {
    if (end - next >= minBytes) {
      return;
    }
    checksum();
    System.arraycopy(buffer, next, buffer, 0, end - next);
    bufferPosition += next;
    end -= next;
    next = 0;
    checksummedUpTo = 0;
    while (end < minBytes) {
      int read = readSome();
      if (read < 0) {
        return;
      }
      end += read;
    }
  }

  private int readSome() throws IOException {
    try {
      return in.read(buffer, end, buffer.length - end);
    } catch (EOFException e) {
      // A decompressor throws EOFException if its input is truncated. Treat that as the end of the
      // stream.
      return -1;
    }
  }
}
