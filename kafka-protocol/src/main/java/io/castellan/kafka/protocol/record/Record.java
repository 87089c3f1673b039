package io.castellan.kafka.protocol.record;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A view of the current record of a {@link RecordReader}. The view, and the slices that it returns,
 * are valid only until the reader advances. In magic 2 a record has this layout:
 *
 * <pre>
 * length varint | attributes int8 = 0 | timestampDelta varlong | offsetDelta varint
 * | keyLength varint (-1 null), key | valueLength varint (-1 null), value
 * | headerCount varint, each: keyLength varint, key UTF-8, valueLength varint (-1 null), value
 * </pre>
 */
// "Record" is Kafka's term; this class is unrelated to java.lang.Record.
@SuppressWarnings("JavaLangClash")
public final class Record {
  ByteBuf window = Unpooled.EMPTY_BUFFER;
  int offsetDelta;
  long offset;
  long timestamp;
  int sizeInBytes;
  int keySize;
  int keyIndex;
  int valueSize;
  int valueIndex;
  int headersIndex;
  int headerCount;
  int endIndex;

  Record() {}

  /** Returns the record's offset in the partition. */
  public long offset() {
    return offset;
  }

  /** Returns the stored difference between the record's offset and the batch's base offset. */
  public int offsetDelta() {
    return offsetDelta;
  }

  /** Returns the create time or log append time in milliseconds, or -1 if there is none. */
  public long timestamp() {
    return timestamp;
  }

  /** Returns the uncompressed size of the record, including its length field. */
  public int sizeInBytes() {
    return sizeInBytes;
  }

  /** Returns the key size in bytes, or -1 if the key is null. */
  public int keySize() {
    return keySize;
  }

  /**
   * Returns the value size in bytes, or -1 if the value is null (a tombstone in a compacted topic).
   */
  public int valueSize() {
    return valueSize;
  }

  /** Returns the number of headers. */
  public int headerCount() {
    return headerCount;
  }

  /**
   * Returns the key as an unretained slice, or null. Requires a reader with {@code Depth.WHOLE}.
   */
  public @Nullable ByteBuf key() {
    return keySize < 0 ? null : window.slice(keyIndex, keySize);
  }

  /**
   * Returns the value as an unretained slice, or null. Requires a reader with {@code Depth.WHOLE}.
   */
  public @Nullable ByteBuf value() {
    return valueSize < 0 ? null : window.slice(valueIndex, valueSize);
  }

  /** Returns {@link #key} as a {@code ByteBuffer}. */
  public @Nullable ByteBuffer nioKey() {
    return keySize < 0 ? null : window.nioBuffer(keyIndex, keySize);
  }

  /** Returns {@link #value} as a {@code ByteBuffer}. */
  public @Nullable ByteBuffer nioValue() {
    return valueSize < 0 ? null : window.nioBuffer(valueIndex, valueSize);
  }

  /** Returns a copy of the headers, in order. Requires a reader with {@code Depth.WHOLE}. */
  public List<RecordHeader> headers() {
    if (headerCount == 0) {
      return List.of();
    }
    // RecordReader has already validated the header count and lengths, so they are safe to use as
    // allocation sizes.
    List<RecordHeader> headers = new ArrayList<>(headerCount);
    ByteBuf in = window.duplicate().readerIndex(headersIndex);
    try {
      for (int i = 0; i < headerCount; i++) {
        String key = in.readCharSequence(Varint.readInt(in), StandardCharsets.UTF_8).toString();
        int size = Varint.readInt(in);
        byte[] value = null;
        if (size >= 0) {
          value = new byte[size];
          in.readBytes(value);
        }
        headers.add(new RecordHeader(key, value));
      }
    } catch (InvalidRecordException e) {
      throw new IllegalStateException("Record headers were modified after they were validated", e);
    }
    return headers;
  }

  @Override
  public String toString() {
    return "Record(offset="
        + offset
        + ", timestamp="
        + timestamp
        + ", key="
        + keySize
        + " bytes, value="
        + valueSize
        + " bytes)";
  }
}
