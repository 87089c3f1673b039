package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a record that decoding needs.
 *
 * @param keyId the header in which newer serializers name the key's schema, in place of a prefix
 * @param valueId the same for the value
 */
public record StoredFields(
    @Nullable ByteBuf key,
    @Nullable ByteBuf value,
    @Nullable ByteBuf keyId,
    @Nullable ByteBuf valueId) {

  public static final String KEY_ID = "__key_schema_id";
  public static final String VALUE_ID = "__value_schema_id";

  /** A header can take as little as 2 bytes in a batch, but takes far more on the heap. */
  private static final int MAX_HEADERS = 10_000;

  /** Returns a record's headers, or none if there are too many to hold in memory. */
  public static List<RecordHeader> headersOf(Record record) {
    return record.headerCount() > MAX_HEADERS ? List.of() : record.headers();
  }

  /** Returns a view that is valid as long as the record. */
  public static StoredFields of(Record record) {
    ByteBuf keyId = null;
    ByteBuf valueId = null;
    for (RecordHeader header : headersOf(record)) {
      byte[] bytes = header.value();
      if (bytes != null && header.key().equals(KEY_ID)) {
        keyId = Unpooled.wrappedBuffer(bytes);
      } else if (bytes != null && header.key().equals(VALUE_ID)) {
        valueId = Unpooled.wrappedBuffer(bytes);
      }
    }
    return new StoredFields(record.key(), record.value(), keyId, valueId);
  }

  /** Returns a copy. It has enough of a field that is too large to decode to tell that it is. */
  public StoredFields copy(int maxDecodedBytes) {
    return new StoredFields(
        copy(key, maxDecodedBytes + 1), copy(value, maxDecodedBytes + 1), keyId, valueId);
  }

  private static @Nullable ByteBuf copy(@Nullable ByteBuf bytes, int maxBytes) {
    return bytes == null
        ? null
        : Unpooled.copiedBuffer(
            bytes.slice(bytes.readerIndex(), Math.min(maxBytes, bytes.readableBytes())));
  }

  public int sizeBytes() {
    return Stream.of(key, value, keyId, valueId)
        .mapToInt(b -> b == null ? 0 : b.readableBytes())
        .sum();
  }
}
