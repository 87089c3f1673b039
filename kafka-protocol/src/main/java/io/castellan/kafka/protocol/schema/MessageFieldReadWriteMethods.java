package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.DecodeException;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Helper methods, such as array loops and null checks, that compiled message codecs call. {@link
 * MessageCodecCompiler} looks these methods up by name.
 */
final class MessageFieldReadWriteMethods {

  private MessageFieldReadWriteMethods() {}

  static @Nullable List<Object> readList(
      MethodHandle element, int minElementBytes, boolean compact, WireReader in) throws Throwable {
    int count =
        compact ? in.readCompactArrayLength(minElementBytes) : in.readArrayLength(minElementBytes);
    if (count <= 0) {
      return count == 0 ? List.of() : null;
    }
    if (count == 1) {
      return Collections.singletonList(required((Object) element.invokeExact(in)));
    }
    Object[] values = new Object[count];
    for (int i = 0; i < count; i++) {
      values[i] = required((Object) element.invokeExact(in));
    }
    return Collections.unmodifiableList(Arrays.asList(values));
  }

  /**
   * Reads an array of int32 values. This is a specialized form of {@link #readList} for the replica
   * and partition lists that dominate large responses.
   */
  static @Nullable List<Object> readInts(boolean compact, WireReader in) {
    int count = in.readIntArrayLength(compact);
    if (count <= 0) {
      return count == 0 ? List.of() : null;
    }
    Object[] values = new Object[count];
    for (int i = 0; i < count; i++) {
      values[i] = in.readInt();
    }
    return Collections.unmodifiableList(Arrays.asList(values));
  }

  static @Nullable Object readNullable(MethodHandle struct, boolean tagged, WireReader in)
      throws Throwable {
    boolean isNull = tagged ? in.readUnsignedVarint() == 0 : in.readByte() < 0;
    return isNull ? null : (Object) struct.invokeExact(in);
  }

  static Object required(@Nullable Object value) {
    if (value == null) {
      throw new DecodeException("null value in a non-nullable field");
    }
    return value;
  }

  static void skipTags(WireReader in) {
    for (int tags = in.readUnsignedVarint(); tags != 0; tags--) {
      in.readUnsignedVarint();
      in.skip(in.readTagSize());
    }
  }

  /**
   * Reads a struct's tagged fields. Returns an array with one element per field of the struct, in
   * which only the elements for tagged fields are used. The caller must not modify the array,
   * because it may be the shared {@code defaults} array.
   */
  static @Nullable Object[] readTags(
      MessageSchema schema, MethodHandle[] readers, @Nullable Object[] defaults, WireReader in)
      throws Throwable {
    int tags = in.readUnsignedVarint();
    if (tags == 0) {
      return defaults;
    }
    @Nullable Object[] values = defaults.clone();
    for (; tags != 0; tags--) {
      FieldSchema field = schema.tagged(in.readUnsignedVarint());
      int size = in.readTagSize();
      int end = in.position() + size;
      if (field == null) {
        in.skip(size);
      } else {
        values[field.index()] = (Object) readers[field.index()].invokeExact(in);
      }
      if (in.position() != end) {
        throw new DecodeException("wrong tagged field size");
      }
    }
    return values;
  }

  static @Nullable Object pick(int index, @Nullable Object[] values) {
    return values[index];
  }

  static void writeList(
      MethodHandle element, boolean compact, WireWriter out, @Nullable List<?> values)
      throws Throwable {
    int count = values == null ? -1 : values.size();
    if (compact) {
      out.writeCompactArrayLength(count);
    } else {
      out.writeArrayLength(count);
    }
    if (values instanceof WrittenList<?> written) {
      written.writeElements(out);
      return;
    }
    for (int i = 0; i < count; i++) {
      Object value = Objects.requireNonNull(Objects.requireNonNull(values).get(i));
      element.invokeExact(value, out);
      out.checkSize();
    }
  }

  static void writeInts(boolean compact, WireWriter out, @Nullable List<?> values) {
    int count = values == null ? -1 : values.size();
    if (compact) {
      out.writeCompactArrayLength(count);
    } else {
      out.writeArrayLength(count);
    }
    for (int i = 0; i < count; i++) {
      out.writeInt((Integer) Objects.requireNonNull(Objects.requireNonNull(values).get(i)));
    }
  }

  static void writeNullable(
      MethodHandle struct, int nullMarker, WireWriter out, @Nullable Object value)
      throws Throwable {
    out.writeByte((byte) (value == null ? nullMarker : 1));
    if (value != null) {
      struct.invokeExact(out, value);
    }
  }

  static Object required(MessageSchema schema, FieldSchema field, @Nullable Object value) {
    if (value == null) {
      throw InterpretedMessageCodec.unexpectedNull(schema, field);
    }
    return value;
  }

  static void requireDefault(MessageSchema schema, FieldSchema field, @Nullable Object value) {
    InterpretedMessageCodec.requireDefault(schema, field, value);
  }

  static int set(@Nullable Object defaultValue, @Nullable Object value) {
    return Objects.equals(value, defaultValue) ? 0 : 1;
  }

  static int sum(int left, int right) {
    return left + right;
  }

  static void writeTags(MethodHandle tags, int count, Object message, WireWriter out)
      throws Throwable {
    out.writeUnsignedVarint(count);
    if (count > 0) {
      tags.invokeExact(message, out);
    }
  }

  static void writeTag(int tag, MethodHandle field, int set, Object message, WireWriter out)
      throws Throwable {
    if (set > 0) {
      int start = out.beginTag(tag);
      field.invokeExact(message, out);
      out.endTag(start);
    }
  }
}
