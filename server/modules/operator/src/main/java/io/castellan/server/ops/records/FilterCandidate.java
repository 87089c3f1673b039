package io.castellan.server.ops.records;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.server.ops.schemas.SchemaLabels;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.UnionStyle;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A record that a filter examines. Its key and value are decoded once, and only if needed. */
public final class FilterCandidate {
  private final int partition;
  private final Record record;
  private final RecordDecoder decoder;
  private final Field key;
  private final Field value;

  /** The key or the value. */
  public static final class Field {
    private final @Nullable ByteBuf bytes;
    private @Nullable Supplier<@Nullable Decoded> decoder;
    private @Nullable Decoded decoded;

    private Field(@Nullable ByteBuf bytes, Supplier<@Nullable Decoded> decoder) {
      this.bytes = bytes;
      this.decoder = decoder;
    }

    public @Nullable ByteBuf bytes() {
      return bytes;
    }

    /** Returns whether anything has asked for its decoded form. */
    public boolean wasExamined() {
      return decoder == null;
    }

    /** Returns null if there is nothing to decode. */
    public @Nullable Decoded result() {
      if (decoder != null) {
        decoded = decoder.get();
        decoder = null;
      }
      return decoded;
    }

    /** Returns the decoded text, or null if the stored bytes are shown. */
    @Nullable String decoded() {
      Decoded result = result();
      return result == null ? null : result.text();
    }

    /** Returns the decoded text, or else the bytes as UTF-8; null for a null field. */
    @Nullable String text() {
      String text = decoded();
      return text != null || bytes == null ? text : bytes.toString(StandardCharsets.UTF_8);
    }
  }

  public FilterCandidate(int partition, Record record, RecordDecoder decoder) {
    this.partition = partition;
    this.record = record;
    this.decoder = decoder;
    key = new Field(record.key(), () -> decoder.key(StoredFields.of(record)));
    value = new Field(record.value(), () -> decoder.value(StoredFields.of(record)));
  }

  /**
   * Returns a decoded Avro field as conditions see it, or null for any other. Whether the text
   * names a union's branch depends on the value, and a condition must not.
   */
  @Nullable JsonNode avro(Field field) {
    Decoded decoded = field.result();
    if (field.bytes == null
        || decoded == null
        || !SchemaLabels.of(SchemaType.AVRO).equals(decoded.format())) {
      return null;
    }
    StoredFields stored = StoredFields.of(record);
    return decoder.avro(
        field.bytes, field.equals(key) ? stored.keyId() : stored.valueId(), UnionStyle.BOTH);
  }

  public int partition() {
    return partition;
  }

  public Record record() {
    return record;
  }

  public Field key() {
    return key;
  }

  public Field value() {
    return value;
  }
}
