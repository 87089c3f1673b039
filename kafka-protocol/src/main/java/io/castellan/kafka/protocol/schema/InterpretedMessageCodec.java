package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.Uuid;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A codec that walks the schema for every message. It is cheap to create, reports the path of a
 * malformed field, and is the reference implementation that the compiled codec is tested against.
 */
final class InterpretedMessageCodec<T extends Record> implements Codec<T> {

  private final Class<T> type;
  private final MessageSchema schema;

  InterpretedMessageCodec(Class<T> type, MessageSchema schema) {
    this.type = type;
    this.schema = schema;
  }

  @Override
  public MessageSchema schema() {
    return schema;
  }

  @Override
  public T read(WireReader in) {
    try {
      return type.cast(readStruct(schema, in));
    } catch (DecodeException e) {
      throw e.in(schema.toString());
    }
  }

  @Override
  public void write(T message, WireWriter out) {
    writeStruct(schema, message, out);
  }

  private static Object readStruct(MessageSchema schema, WireReader in) {
    @Nullable Object[] values = schema.defaults();
    for (FieldSchema field : schema.fixed()) {
      values[field.index()] = readField(schema, field, in);
    }
    if (schema.flexible()) {
      readTags(schema, values, in.readUnsignedVarint(), in);
    }
    return schema.construct(values);
  }

  /** Reads {@code count} tagged fields into {@code values}, skipping unknown tags. */
  private static void readTags(
      MessageSchema schema, @Nullable Object[] values, int count, WireReader in) {
    for (int left = count; left != 0; left--) {
      int tag = in.readUnsignedVarint();
      int size = in.readTagSize();
      FieldSchema field = schema.tagged(tag);
      if (field == null) {
        in.skipUnknownTag(tag, size);
        continue;
      }
      int end = in.position() + size;
      values[field.index()] =
          field.nullable() && field.type() instanceof FieldType.Struct struct
              ? readNullableTaggedStruct(struct.schema(), field, in)
              : readField(schema, field, in);
      if (in.position() != end) {
        throw new DecodeException(
                "wrong tagged field size: "
                    + size
                    + " (expected: "
                    + (size + in.position() - end)
                    + ")")
            .in(field.name());
      }
    }
  }

  /**
   * Reads a nullable struct that is stored in a tagged field. A leading marker is 1 if the struct
   * is present and 0 if it is null. (In a non-tagged field, the marker for null is -1.)
   */
  private static @Nullable Object readNullableTaggedStruct(
      MessageSchema struct, FieldSchema field, WireReader in) {
    try {
      return in.readUnsignedVarint() == 0 ? null : readStruct(struct, in);
    } catch (DecodeException e) {
      throw e.in(field.name());
    }
  }

  private static void writeNullableTaggedStruct(
      MessageSchema struct, @Nullable Object value, WireWriter out) {
    out.writeUnsignedVarint(value == null ? 0 : 1);
    if (value != null) {
      writeStruct(struct, value, out);
    }
  }

  private static @Nullable Object readField(
      MessageSchema schema, FieldSchema field, WireReader in) {
    try {
      Object value = readValue(field.type(), field.nullable(), schema.flexible(), in);
      if (value == null && !field.nullable()) {
        throw new DecodeException("null value in a non-nullable field");
      }
      return value;
    } catch (DecodeException e) {
      throw e.in(field.name());
    }
  }

  private static @Nullable Object readValue(
      FieldType type, boolean nullable, boolean compact, WireReader in) {
    if (type instanceof FieldType.ArrayOf array) {
      return readArray(array.element(), compact, in);
    }
    if (type instanceof FieldType.Struct struct) {
      return nullable && in.readByte() < 0 ? null : readStruct(struct.schema(), in);
    }
    return switch ((FieldType.Scalar) type) {
      case BOOLEAN -> in.readBoolean();
      case INT8 -> in.readByte();
      case INT16 -> in.readShort();
      case UINT16 -> in.readUnsignedShort();
      case INT32 -> in.readInt();
      case INT64 -> in.readLong();
      case FLOAT64 -> in.readDouble();
      case UUID -> in.readUuid();
      case STRING -> compact ? in.readCompactString() : in.readString();
      case BYTES -> compact ? in.readCompactBytes() : in.readBytes();
      case RECORDS -> compact ? in.readCompactRecords() : in.readRecords();
    };
  }

  private static @Nullable List<Object> readArray(
      FieldType element, boolean compact, WireReader in) {
    int minElementBytes = element.leastBytes(compact);
    int count =
        element == FieldType.Scalar.INT32
            ? in.readIntArrayLength(compact)
            : compact
                ? in.readCompactArrayLength(minElementBytes)
                : in.readArrayLength(minElementBytes);
    if (count < 0) {
      return null;
    }
    List<Object> values = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      try {
        Object value = readValue(element, false, compact, in);
        if (value == null) {
          throw new DecodeException("null array element");
        }
        values.add(value);
      } catch (DecodeException e) {
        throw e.in("[" + i + "]");
      }
    }
    return Collections.unmodifiableList(values);
  }

  private static void writeStruct(MessageSchema schema, Object message, WireWriter out) {
    for (FieldSchema field : schema.unwritable()) {
      requireDefault(schema, field, fieldValue(field, message));
    }
    for (FieldSchema field : schema.fixed()) {
      writeField(schema, field, fieldValue(field, message), out);
    }
    if (schema.flexible()) {
      int tags = countTags(schema, message);
      out.writeUnsignedVarint(tags);
      if (tags > 0) {
        writeTags(schema, message, out);
      }
    }
  }

  static void requireDefault(MessageSchema schema, FieldSchema field, @Nullable Object value) {
    if (!Objects.equals(value, field.defaultValue())) {
      throw new IllegalArgumentException(
          schema + ": " + field.name() + ": this version does not support a non-default value");
    }
  }

  private static int countTags(MessageSchema schema, Object message) {
    int count = 0;
    for (FieldSchema field : schema.tagged()) {
      if (!Objects.equals(fieldValue(field, message), field.defaultValue())) {
        count++;
      }
    }
    return count;
  }

  /**
   * Writes the tagged fields that have non-default values. The caller has already written their
   * count.
   */
  private static void writeTags(MessageSchema schema, Object message, WireWriter out) {
    for (FieldSchema field : schema.tagged()) {
      Object value = fieldValue(field, message);
      if (!Objects.equals(value, field.defaultValue())) {
        int start = out.beginTag(field.tag());
        if (field.nullable() && field.type() instanceof FieldType.Struct struct) {
          writeNullableTaggedStruct(struct.schema(), value, out);
        } else {
          writeField(schema, field, value, out);
        }
        out.endTag(start);
      }
    }
  }

  private static void writeField(
      MessageSchema schema, FieldSchema field, @Nullable Object value, WireWriter out) {
    if (value == null && !field.nullable()) {
      throw unexpectedNull(schema, field);
    }
    if (value instanceof Short code && field.isErrorCode()) {
      out.writeErrorCode(code);
    } else {
      writeValue(field.type(), field.nullable(), schema.flexible(), value, out);
    }
  }

  static IllegalArgumentException unexpectedNull(MessageSchema schema, FieldSchema field) {
    return new IllegalArgumentException(
        schema + ": " + field.name() + ": null value in a non-nullable field");
  }

  // The null check warning is suppressed because the caller, writeField, has already rejected null
  // values for non-nullable fields.
  @SuppressWarnings("NullAway")
  private static void writeValue(
      FieldType type, boolean nullable, boolean compact, @Nullable Object value, WireWriter out) {
    if (type instanceof FieldType.ArrayOf array) {
      writeArray(array.element(), compact, (List<?>) value, out);
    } else if (type instanceof FieldType.Struct struct) {
      if (nullable) {
        out.writeByte((byte) (value == null ? -1 : 1));
      }
      if (value != null) {
        writeStruct(struct.schema(), value, out);
      }
    } else {
      writeScalar((FieldType.Scalar) type, compact, value, out);
    }
  }

  // The nullness warning is suppressed because only STRING, BYTES and RECORDS values can be null,
  // and their write methods accept null.
  @SuppressWarnings("NullAway")
  private static void writeScalar(
      FieldType.Scalar type, boolean compact, @Nullable Object value, WireWriter out) {
    switch (type) {
      case BOOLEAN -> out.writeBoolean((Boolean) value);
      case INT8 -> out.writeByte((Byte) value);
      case INT16 -> out.writeShort((Short) value);
      case UINT16 -> out.writeUnsignedShort((Integer) value);
      case INT32 -> out.writeInt((Integer) value);
      case INT64 -> out.writeLong((Long) value);
      case FLOAT64 -> out.writeDouble((Double) value);
      case UUID -> out.writeUuid((Uuid) value);
      case STRING -> {
        if (compact) {
          out.writeCompactString((String) value);
        } else {
          out.writeString((String) value);
        }
      }
      case BYTES -> {
        if (compact) {
          out.writeCompactBytes((Bytes) value);
        } else {
          out.writeBytes((Bytes) value);
        }
      }
      case RECORDS -> {
        if (compact) {
          out.writeCompactRecords((RecordsPayload) value);
        } else {
          out.writeRecords((RecordsPayload) value);
        }
      }
    }
  }

  private static void writeArray(
      FieldType element, boolean compact, @Nullable List<?> values, WireWriter out) {
    int count = values == null ? -1 : values.size();
    if (compact) {
      out.writeCompactArrayLength(count);
    } else {
      out.writeArrayLength(count);
    }
    if (values instanceof WrittenList<?> written) {
      written.writeElements(out);
    } else if (values != null) {
      for (Object value : values) {
        writeValue(element, false, compact, Objects.requireNonNull(value), out);
        out.checkSize();
      }
    }
  }

  static @Nullable Object fieldValue(FieldSchema field, Object message) {
    try {
      return field.accessor().invoke(message);
    } catch (IllegalAccessException | InvocationTargetException e) {
      throw new IllegalStateException(field.name() + ": failed to invoke the record accessor", e);
    }
  }
}
