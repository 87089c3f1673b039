package io.castellan.server.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.PayloadWriter;
import io.castellan.server.schemas.SchemaLimits;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;

/**
 * Encodes the JSON that {@link AvroDecoder} returns. It also accepts numbers for times, and a union
 * as in Avro's own JSON encoding, such as {@code {"string": "a"}}.
 */
final class AvroEncoder {
  private final DataPath path = new DataPath();
  private final PayloadWriter out = new PayloadWriter(path);

  /** In a field's default, bytes are a string with one character for each. */
  private boolean inDefault;

  private AvroEncoder() {}

  static byte[] encode(Schema schema, JsonNode value) {
    AvroEncoder encoder = new AvroEncoder();
    if (schema.getType() == Schema.Type.BYTES) {
      return encoder.binary(schema, value);
    }
    encoder.write(schema, value);
    return encoder.out.toBytes();
  }

  private void write(Schema schema, JsonNode value) {
    switch (schema.getType()) {
      case NULL -> require(value.isNull(), "null", value);
      case BOOLEAN -> out.varint(out.toBoolean(value) ? 1 : 0);
      case INT -> out.zigzag(out.toInteger(fromTime(schema, value), Integer.SIZE, true));
      case LONG -> out.zigzag(out.toInteger(fromTime(schema, value), Long.SIZE, true));
      case FLOAT -> out.fixed32(Float.floatToIntBits(out.toFloat(value)));
      case DOUBLE -> out.fixed64(Double.doubleToLongBits(out.toDouble(value)));
      case STRING -> writeWithLength(out.toUtf8(value));
      case BYTES -> writeWithLength(binary(schema, value));
      case FIXED -> writeFixed(schema, value);
      case ENUM -> writeSymbol(schema, value);
      case UNION -> writeUnion(schema, value);
      case RECORD -> writeRecord(schema, value);
      case ARRAY -> writeArray(schema.getElementType(), value);
      case MAP -> writeMap(schema.getValueType(), value);
    }
  }

  private JsonNode fromTime(Schema schema, JsonNode value) {
    TimeType time = TimeType.of(schema);
    try {
      return time != null && value.isTextual()
          ? LongNode.valueOf(time.parse(value.textValue()))
          : value;
    } catch (DateTimeException | ArithmeticException e) {
      throw path.expected(
          "a " + Objects.requireNonNull(time).logicalName() + " such as " + time.format(1), value);
    }
  }

  private byte[] binary(Schema schema, JsonNode value) {
    if (inDefault && value.isTextual()) {
      path.countText(value.textValue().length());
      return value.textValue().getBytes(StandardCharsets.ISO_8859_1);
    }
    LogicalTypes.Decimal decimal = AvroDecoder.decimal(schema);
    if (decimal != null) {
      return unscaled(schema, decimal, value);
    }
    if (AvroDecoder.isUuid(schema)) {
      require(
          value.asText().matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"),
          "a UUID",
          value);
      return HexFormat.of().parseHex(value.asText().replace("-", ""));
    }
    return out.fromBase64(value);
  }

  private byte[] unscaled(Schema schema, LogicalTypes.Decimal type, JsonNode value) {
    String expected =
        "a number of at most "
            + type.getPrecision()
            + " digits, "
            + type.getScale()
            + " of them after the point";
    require(
        value.isNumber() && value.decimalValue().stripTrailingZeros().scale() <= type.getScale(),
        expected,
        value);
    BigDecimal number = value.decimalValue().setScale(type.getScale());
    require(number.precision() <= type.getPrecision(), expected, value);
    byte[] bytes = number.unscaledValue().toByteArray();
    int size =
        schema.getType() == Schema.Type.FIXED
            ? Math.max(schema.getFixedSize(), bytes.length)
            : bytes.length;
    path.countText(size);
    byte[] padded = new byte[size];
    Arrays.fill(padded, (byte) (number.signum() < 0 ? -1 : 0));
    System.arraycopy(bytes, 0, padded, size - bytes.length, bytes.length);
    return padded;
  }

  private void writeFixed(Schema schema, JsonNode value) {
    byte[] bytes = binary(schema, value);
    if (bytes.length != schema.getFixedSize()) {
      throw path.error("expected " + schema.getFixedSize() + " bytes, but found " + bytes.length);
    }
    out.bytes(bytes);
  }

  private void writeSymbol(Schema schema, JsonNode value) {
    if (!value.isTextual() || !schema.hasEnumSymbol(value.textValue())) {
      throw path.expectedOneOf(schema.getEnumSymbols().stream(), value);
    }
    out.zigzag(schema.getEnumOrdinal(value.textValue()));
  }

  /** Writes the first branch that accepts the value. */
  private void writeUnion(Schema union, JsonNode value) {
    List<Schema> branches = union.getTypes();
    Integer named =
        value.isObject() && value.size() == 1
            ? union.getIndexNamed(value.fieldNames().next())
            : null;
    int size = out.size();
    int depth = path.depth();
    boolean wasInDefault = inDefault;
    List<InvalidDataException> failures = new ArrayList<>();
    for (int i = 0; i < branches.size(); i++) {
      path.count(1);
      Schema branch = branches.get(i);
      if ((branch.getType() == Schema.Type.NULL) != value.isNull()
          || losesDigits(union, branch, value)) {
        continue;
      }
      try {
        out.zigzag(i);
        write(branch, value);
        return;
      } catch (InvalidDataException e) {
        failures.add(e);
        out.truncate(size);
        path.unwind(depth);
        inDefault = wasInDefault;
        // A failed attempt costs far more than a value.
        path.count(3);
      }
    }
    if (named != null) {
      out.zigzag(named);
      write(branches.get(named), value.elements().next());
    } else if (failures.size() == 1) {
      throw failures.get(0);
    } else {
      throw path.expectedOneOf(branches.stream().map(Schema::getFullName), value);
    }
  }

  private static boolean losesDigits(Schema union, Schema branch, JsonNode value) {
    return branch.getType() == Schema.Type.FLOAT
        && union.getIndexNamed("double") != null
        && Double.parseDouble(Float.toString(value.floatValue())) != value.doubleValue();
  }

  private void writeRecord(Schema schema, JsonNode value) {
    require(value.isObject(), "an object", value);
    for (Map.Entry<String, JsonNode> property : value.properties()) {
      if (schema.getField(property.getKey()) == null) {
        path.enter(property.getKey());
        throw path.error(SchemaLimits.abbreviate(schema.getFullName()) + " has no such field");
      }
    }
    for (Schema.Field field : schema.getFields()) {
      path.enter(field.name());
      if (value.has(field.name())) {
        write(field.schema(), value.get(field.name()));
      } else if (field.hasDefaultValue()) {
        boolean wasInDefault = inDefault;
        inDefault = true;
        write(field.schema(), Accessor.defaultValue(field));
        inDefault = wasInDefault;
      } else {
        throw path.error("it is missing, and has no default");
      }
      path.leave();
    }
  }

  private void writeArray(Schema items, JsonNode value) {
    require(value.isArray(), "an array", value);
    writeCount(value);
    for (int i = 0; i < value.size(); i++) {
      path.enter(i);
      write(items, value.get(i));
      path.leave();
    }
    out.zigzag(0);
  }

  private void writeMap(Schema values, JsonNode value) {
    require(value.isObject(), "an object", value);
    writeCount(value);
    for (Map.Entry<String, JsonNode> entry : value.properties()) {
      path.enter(entry.getKey());
      writeWithLength(entry.getKey().getBytes(StandardCharsets.UTF_8));
      write(values, entry.getValue());
      path.leave();
    }
    out.zigzag(0);
  }

  private void writeCount(JsonNode container) {
    if (!container.isEmpty()) {
      out.zigzag(container.size());
    }
  }

  private void writeWithLength(byte[] bytes) {
    out.zigzag(bytes.length);
    out.bytes(bytes);
  }

  private void require(boolean matches, String expected, JsonNode value) {
    if (!matches) {
      throw path.expected(expected, value);
    }
  }
}
