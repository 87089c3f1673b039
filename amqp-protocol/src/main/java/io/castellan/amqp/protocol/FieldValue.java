package io.castellan.amqp.protocol;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.Unpooled;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A value in a table or array, with its type on the wire. The types are RabbitMQ's, not the
 * specification's.
 *
 * @param value a {@code Boolean} for {@code t}; a {@code Long} for the integers {@code b B s u I i
 *     l} and for {@code T}, a time in seconds; a {@code Float}, {@code Double} or {@code
 *     BigDecimal} for {@code f d D}; a {@code String} for {@code S}, lossless as in {@link
 *     ShortString}; a {@code byte[]} for {@code x}; a {@code List} of values for {@code A}; a
 *     {@link FieldTable} for {@code F}; and null for {@code V}
 */
public record FieldValue(char type, @Nullable Object value) {
  public static final FieldValue VOID = new FieldValue('V', null);

  /** Throws {@link IllegalArgumentException} if the type cannot hold the value. */
  public FieldValue {
    if (value instanceof Integer || value instanceof Short || value instanceof Byte) {
      value = ((Number) value).longValue();
    } else if (value instanceof List<?> list) {
      value = List.copyOf(list);
    }
    if (!holds(type, value)) {
      throw new IllegalArgumentException("Field type '" + type + "' cannot hold " + value);
    }
  }

  public static FieldValue of(String value) {
    return new FieldValue('S', value);
  }

  public static FieldValue of(long value) {
    return new FieldValue('l', value);
  }

  public static FieldValue of(boolean value) {
    return new FieldValue('t', value);
  }

  public static FieldValue of(double value) {
    return new FieldValue('d', value);
  }

  public static FieldValue of(FieldTable value) {
    return new FieldValue('F', value);
  }

  public static FieldValue of(List<FieldValue> values) {
    return new FieldValue('A', values);
  }

  /** Returns the string that these bytes are on the wire, even if they are not valid UTF-8. */
  public static FieldValue string(byte[] utf8) {
    return of(Utf8.read(Unpooled.wrappedBuffer(utf8), utf8.length));
  }

  public static FieldValue timestamp(long seconds) {
    return new FieldValue('T', seconds);
  }

  public static FieldValue bytes(byte[] value) {
    return new FieldValue('x', value);
  }

  public @Nullable String asString() {
    return value instanceof String text ? text : null;
  }

  /** The value of an integer of any width. A timestamp is not an integer. */
  public @Nullable Long asLong() {
    return type != 'T' && value instanceof Long number ? number : null;
  }

  public @Nullable Boolean asBoolean() {
    return value instanceof Boolean flag ? flag : null;
  }

  public @Nullable FieldTable asTable() {
    return value instanceof FieldTable table ? table : null;
  }

  @SuppressWarnings("unchecked") // The constructor checked the elements.
  public @Nullable List<FieldValue> asList() {
    return type == 'A' ? (List<FieldValue>) value : null;
  }

  /** The name of the type in RabbitMQ's error texts. */
  public String typeName() {
    return switch (type) {
      case 't' -> "bool";
      case 'b' -> "byte";
      case 'B' -> "unsignedbyte";
      case 's' -> "short";
      case 'u' -> "unsignedshort";
      case 'I' -> "signedint";
      case 'i' -> "unsignedint";
      case 'l' -> "long";
      case 'T' -> "timestamp";
      case 'f' -> "float";
      case 'd' -> "double";
      case 'D' -> "decimal";
      case 'S' -> "longstr";
      case 'x' -> "binary";
      case 'A' -> "array";
      case 'F' -> "table";
      default -> "void";
    };
  }

  /** Like {@link #equals}, but the width of a number does not matter. */
  public boolean sameValue(@Nullable FieldValue other) {
    if (other == null) {
      return false;
    }
    if (isFloat() && other.isFloat()) {
      return Double.compare(doubleValue(), other.doubleValue()) == 0;
    }
    Long number = asLong();
    return number != null ? number.equals(other.asLong()) : equals(other);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof FieldValue that
        && type == that.type
        && Objects.deepEquals(value, that.value);
  }

  @Override
  public int hashCode() {
    return 31 * type
        + (value instanceof byte[] bytes ? Arrays.hashCode(bytes) : Objects.hashCode(value));
  }

  @Override
  public String toString() {
    return typeName()
        + ":"
        + (value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : value);
  }

  /** The number of bytes on the wire, with the byte that gives the type. */
  int encodedSize() {
    return switch (type) {
      case 'V' -> 1;
      case 't', 'b', 'B' -> 2;
      case 's', 'u' -> 3;
      case 'I', 'i', 'f' -> 5;
      case 'D' -> 6;
      case 'S' -> 5 + Utf8.length(requireNonNull(asString()));
      case 'x' -> 5 + ((byte[]) requireNonNull(value)).length;
      case 'A' -> 5 + requireNonNull(asList()).stream().mapToInt(FieldValue::encodedSize).sum();
      case 'F' -> 1 + requireNonNull(asTable()).encodedSize();
      default -> 9;
    };
  }

  private boolean isFloat() {
    return type == 'f' || type == 'd';
  }

  private double doubleValue() {
    return ((Number) requireNonNull(value)).doubleValue();
  }

  private static boolean holds(char type, @Nullable Object value) {
    return switch (type) {
      case 't' -> value instanceof Boolean;
      case 'b' -> value instanceof Long n && n == n.byteValue();
      case 'B' -> value instanceof Long n && n >>> 8 == 0;
      case 's' -> value instanceof Long n && n == n.shortValue();
      case 'u' -> value instanceof Long n && n >>> 16 == 0;
      case 'I' -> value instanceof Long n && n == n.intValue();
      case 'i' -> value instanceof Long n && n >>> 32 == 0;
      case 'l', 'T' -> value instanceof Long;
      case 'f' -> value instanceof Float;
      case 'd' -> value instanceof Double;
      case 'D' ->
          value instanceof BigDecimal d
              && d.scale() >>> 8 == 0
              && d.unscaledValue().bitLength() < 32;
      case 'S' -> value instanceof String;
      case 'x' -> value instanceof byte[];
      case 'A' ->
          value instanceof List<?> list && list.stream().allMatch(FieldValue.class::isInstance);
      case 'F' -> value instanceof FieldTable;
      case 'V' -> value == null;
      default -> false;
    };
  }
}
