package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a record that decoding needs.
 *
 * @param keyId the header in which newer serializers name the key's schema, in place of a prefix
 * @param valueId the same for the value
 */
record StoredFields(
    @Nullable ByteBuf key,
    @Nullable ByteBuf value,
    @Nullable ByteBuf keyId,
    @Nullable ByteBuf valueId) {

  static final String KEY_ID = "__key_schema_id";
  static final String VALUE_ID = "__value_schema_id";

  /** Returns a view that is valid as long as the record. */
  static StoredFields of(Record record) {
    ByteBuf keyId = null;
    ByteBuf valueId = null;
    for (RecordHeader header : ScanEntry.headersOf(record)) {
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
  StoredFields copy() {
    return new StoredFields(copy(key), copy(value), keyId, valueId);
  }

  private static @Nullable ByteBuf copy(@Nullable ByteBuf bytes) {
    return bytes == null
        ? null
        : ScanEntry.Field.copyOf(bytes, RecordScanLimiter.MAX_DECODED_BYTES + 1).prefix();
  }

  int sizeBytes() {
    return Stream.of(key, value, keyId, valueId)
        .mapToInt(b -> b == null ? 0 : b.readableBytes())
        .sum();
  }
}
