package io.castellan.server.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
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
import java.util.function.Consumer;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the JSON that {@link AvroDecoder} returns. It also accepts numbers for times, and a union
 * as in Avro's own JSON encoding, such as {@code {"string": "a"}}.
 */
final class AvroEncoder {
  private final DataPath path = new DataPath();
  private final PayloadWriter out = new PayloadWriter(path);
  private final AvroBranches exact = new AvroBranches();

  /** In a field's default, bytes are a string with one character for each. */
  private boolean inDefault;

  /** Describes the first value that fits several named types of a union. */
  private @Nullable String guess;

  private AvroEncoder() {}

  static byte[] encode(Schema schema, JsonNode value, Consumer<String> onGuess) {
    AvroEncoder encoder = new AvroEncoder();
    if (schema.getType() == Schema.Type.BYTES) {
      return encoder.binary(schema, value);
    }
    encoder.write(schema, value);
    if (encoder.guess != null) {
      onGuess.accept(encoder.guess);
    }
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

  /** Writes the branch that would print the value, or else the first that accepts it. */
  private void writeUnion(Schema union, JsonNode value) {
    List<Schema> branches = union.getTypes();
    if (!inDefault && !AvroBranches.isObvious(union, value)) {
      AvroBranches.Match match = exact.match(union, value);
      if (match.index() >= 0) {
        if (match.rival() >= 0) {
          onGuess(branches.get(match.index()), branches.get(match.rival()));
        }
        out.zigzag(match.index());
        write(branches.get(match.index()), match.named() ? value.elements().next() : value);
        return;
      }
    }
    List<InvalidDataException> failures = new ArrayList<>();
    for (int i = 0; i < branches.size(); i++) {
      path.count(1);
      Schema branch = branches.get(i);
      if ((branch.getType() == Schema.Type.NULL) == value.isNull()
          && !losesDigits(union, branch, value)
          && tryBranch(i, branch, value, failures)) {
        if (!inDefault && guess == null && branch.getType() == Schema.Type.RECORD) {
          findRival(branches, i, value);
        }
        return;
      }
    }
    Integer named = AvroBranches.namedBy(union, value);
    if (named != null) {
      out.zigzag(named);
      write(branches.get(named), value.elements().next());
    } else if (failures.size() == 1) {
      throw failures.get(0);
    } else {
      throw path.expectedOneOf(branches.stream().map(Schema::getFullName), value);
    }
  }

  private boolean tryBranch(
      int index, Schema branch, JsonNode value, List<InvalidDataException> failures) {
    int size = out.size();
    int depth = path.depth();
    boolean wasInDefault = inDefault;
    String earlierGuess = guess;
    try {
      out.zigzag(index);
      write(branch, value);
      return true;
    } catch (InvalidDataException e) {
      failures.add(e);
      out.truncate(size);
      path.unwind(depth);
      inDefault = wasInDefault;
      guess = earlierGuess;
      // A failed attempt costs far more than a value.
      path.count(3);
      return false;
    }
  }

  /** Looks for a later record that accepts the value too, as one may with its defaults. */
  private void findRival(List<Schema> branches, int chosen, JsonNode value) {
    int size = out.size();
    for (int i = chosen + 1; i < branches.size() && guess == null; i++) {
      if (branches.get(i).getType() == Schema.Type.RECORD
          && tryBranch(i, branches.get(i), value, new ArrayList<>())) {
        out.truncate(size);
        onGuess(branches.get(chosen), branches.get(i));
      }
    }
  }

  private void onGuess(Schema chosen, Schema rival) {
    if (guess == null) {
      String name = SchemaLimits.abbreviate(chosen.getFullName());
      guess =
          path.error(
                  "it fits both %s and %s. Name the type, as in {\"%s\": ...}"
                      .formatted(name, SchemaLimits.abbreviate(rival.getFullName()), name))
              .getMessage();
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
      writeWithLength(out.toUtf8(TextNode.valueOf(entry.getKey())));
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
