package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.ops.records.Decoded;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.StoredFields;
import io.castellan.server.ops.records.TransactionStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One result of a topic scan: either a copy of a record, or a range of offsets that cannot be read.
 *
 * @param lastOffset the same as {@code offset}, except for an unreadable range
 * @param timestamp milliseconds since the epoch, or -1
 * @param headers the record's headers, possibly truncated to fewer than {@code headerCount}
 * @param problem why the range cannot be read; null for a record
 */
record ScanEntry(
    int partition,
    long offset,
    long lastOffset,
    long timestamp,
    BatchAttributes batch,
    @Nullable Field key,
    @Nullable Field value,
    List<Header> headers,
    int headerCount,
    @Nullable String problem) {

  /**
   * The estimated heap overhead of one scanned record or record header, in addition to its content
   * bytes.
   */
  private static final int OVERHEAD_BYTES = 128;

  /**
   * The attributes that all records of a batch share: transaction status, timestamp type and
   * compression.
   */
  record BatchAttributes(
      TransactionStatus transaction,
      @Nullable TimestampType timestampType,
      @Nullable Compression compression) {}

  /**
   * A record key or value, possibly truncated. {@code prefix} holds its first bytes, and {@code
   * size} is its full length.
   */
  record Field(ByteBuf prefix, int size, @Nullable Decoded decoded) {
    Field(ByteBuf prefix, int size) {
      this(prefix, size, null);
    }

    static Field copyOf(ByteBuf bytes, int maxBytes) {
      int size = bytes.readableBytes();
      return new Field(
          Unpooled.wrappedBuffer(
              ByteBufUtil.getBytes(bytes, bytes.readerIndex(), Math.min(size, maxBytes))),
          size);
    }

    byte[] bytes() {
      return prefix.array();
    }

    boolean isTruncated() {
      return prefix.capacity() < size;
    }
  }

  record Header(String name, @Nullable Field value) {}

  /**
   * Copies a record. The key, the value and the list of headers are each truncated to {@code
   * maxFieldBytes}.
   */
  static ScanEntry copyOf(int partition, Record record, BatchAttributes batch, int maxFieldBytes) {
    List<Header> headers = new ArrayList<>();
    int bytesLeft = maxFieldBytes;
    for (RecordHeader header : StoredFields.headersOf(record)) {
      bytesLeft -= header.key().length() + OVERHEAD_BYTES;
      if (bytesLeft < 0) {
        break;
      }
      byte[] bytes = header.value();
      Field value = bytes == null ? null : Field.copyOf(Unpooled.wrappedBuffer(bytes), bytesLeft);
      headers.add(new Header(header.key(), value));
      bytesLeft -= length(value);
    }
    ByteBuf key = record.key();
    ByteBuf value = record.value();
    return new ScanEntry(
        partition,
        record.offset(),
        record.offset(),
        record.timestamp(),
        batch,
        key == null ? null : Field.copyOf(key, maxFieldBytes),
        value == null ? null : Field.copyOf(value, maxFieldBytes),
        headers,
        record.headerCount(),
        null);
  }

  /** Returns this record with its key and value decoded, each to at most {@code maxChars}. */
  ScanEntry decode(StoredFields fields, RecordDecoder decoder, int maxChars) {
    return new ScanEntry(
        partition,
        offset,
        lastOffset,
        timestamp,
        batch,
        with(key, decoder.key(fields), maxChars),
        with(value, decoder.value(fields), maxChars),
        headers,
        headerCount,
        problem);
  }

  private static @Nullable Field with(
      @Nullable Field field, @Nullable Decoded decoded, int maxChars) {
    return field == null || decoded == null
        ? field
        : new Field(field.prefix(), field.size(), decoded.truncate(maxChars));
  }

  static ScanEntry unreadable(int partition, long offset, long lastOffset, String problem) {
    BatchAttributes unknown = new BatchAttributes(TransactionStatus.NONE, null, null);
    return new ScanEntry(
        partition, offset, lastOffset, -1, unknown, null, null, List.of(), 0, problem);
  }

  /**
   * Returns whether this copy of the record is incomplete, because its key, value or headers were
   * truncated.
   */
  boolean isTruncated() {
    return headers.size() < headerCount
        || Stream.concat(Stream.of(key, value), headers.stream().map(Header::value))
            .anyMatch(field -> field != null && field.isTruncated());
  }

  int retainedBytes() {
    int bytes = OVERHEAD_BYTES + length(key) + length(value);
    for (Header header : headers) {
      bytes += OVERHEAD_BYTES + header.name().length() + length(header.value());
    }
    return bytes;
  }

  private static int length(@Nullable Field field) {
    if (field == null) {
      return 0;
    }
    String decoded = field.decoded() == null ? null : field.decoded().text();
    return field.bytes().length + (decoded == null ? 0 : decoded.length());
  }
}
