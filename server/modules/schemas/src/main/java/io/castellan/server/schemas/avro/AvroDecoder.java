package io.castellan.server.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.FloatNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.PayloadReader;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.UnionStyle;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Decodes one record to plain JSON, in which a logical type is readable, and a union is its value
 * unless that hides its branch.
 */
final class AvroDecoder {
  /** Each union in the style {@code BOTH} doubles what it contains, so deeper ones are plain. */
  private static final int MAX_DOUBLINGS = 3;

  private final DataPath path = new DataPath();
  private final AvroBranches branches = new AvroBranches();
  private final PayloadReader in;
  private final UnionStyle style;
  private int doublings;

  private AvroDecoder(ByteBuffer payload, UnionStyle style) {
    in = new PayloadReader(payload, path);
    this.style = style;
  }

  static JsonNode decode(Schema schema, ByteBuffer payload, UnionStyle style) {
    AvroDecoder decoder = new AvroDecoder(payload, style);
    // Confluent's serializers write a schema of plain bytes without the length.
    JsonNode value =
        schema.getType() == Schema.Type.BYTES
            ? decoder.binary(schema, payload.remaining())
            : decoder.read(schema);
    if (decoder.in.remaining() > 0) {
      throw decoder.path.error(
          decoder.in.remaining() + " bytes are left after the end of the record");
    }
    return value;
  }

  /** Returns the schema's decimal type, unless its numbers are too long to work with. */
  static LogicalTypes.@Nullable Decimal decimal(Schema schema) {
    return schema.getLogicalType() instanceof LogicalTypes.Decimal decimal
            && decimal.getPrecision() <= SchemaJson.MAX_DIGITS
        ? decimal
        : null;
  }

  static boolean isUuid(Schema schema) {
    return schema.getType() == Schema.Type.FIXED
        && schema.getFixedSize() == 16
        && "uuid".equals(schema.getProp("logicalType"));
  }

  private JsonNode read(Schema schema) {
    return switch (schema.getType()) {
      case NULL -> NullNode.getInstance();
      case BOOLEAN -> bool();
      case INT, LONG -> integer(schema);
      case FLOAT -> finite(FloatNode.valueOf(Float.intBitsToFloat(in.fixed32())));
      case DOUBLE -> finite(DoubleNode.valueOf(Double.longBitsToDouble(in.fixed64())));
      case STRING -> TextNode.valueOf(in.text(in.zigzag()));
      case BYTES -> binary(schema, in.zigzag());
      case FIXED -> binary(schema, schema.getFixedSize());
      case ENUM -> symbol(schema);
      case UNION -> union(schema);
      case RECORD -> record(schema);
      case ARRAY -> array(schema.getElementType());
      case MAP -> map(schema.getValueType());
    };
  }

  /** JSON has no numbers for NaN and the infinities. */
  private static JsonNode finite(JsonNode number) {
    return Double.isFinite(number.doubleValue()) ? number : TextNode.valueOf(number.asText());
  }

  private JsonNode union(Schema union) {
    int index = index(union.getTypes(), "union branch");
    Schema branch = union.getTypes().get(index);
    if (style == UnionStyle.BOTH && doublings < MAX_DOUBLINGS && isOneOfSeveral(union, branch)) {
      doublings++;
      ObjectNode record = record(branch);
      doublings--;
      return named(branch, record).setAll(record);
    }
    JsonNode value = read(branch);
    return style != UnionStyle.NAMED
            || AvroBranches.isObvious(union, value)
            || branches.match(union, value).equals(new AvroBranches.Match(index, false, -1))
        ? value
        : named(branch, value);
  }

  private static boolean isOneOfSeveral(Schema union, Schema branch) {
    return branch.getType() == Schema.Type.RECORD
        && union.getTypes().stream()
                .map(Schema::getType)
                .filter(type -> type == Schema.Type.RECORD || type == Schema.Type.MAP)
                .limit(2)
                .count()
            == 2;
  }

  private ObjectNode named(Schema branch, JsonNode value) {
    path.countText(branch.getFullName().length());
    return JsonNodeFactory.instance.objectNode().set(branch.getFullName(), value);
  }

  private JsonNode bool() {
    byte value = in.slice(1).get();
    if (value != 0 && value != 1) {
      throw path.error("a boolean is " + value);
    }
    return BooleanNode.valueOf(value == 1);
  }

  private JsonNode integer(Schema schema) {
    long value = in.zigzag();
    if (schema.getType() == Schema.Type.INT && value != (int) value) {
      throw path.error(value + " does not fit in an int");
    }
    TimeType time = TimeType.of(schema);
    if (time != null) {
      return time.format(value);
    }
    return value == (int) value ? IntNode.valueOf((int) value) : LongNode.valueOf(value);
  }

  private JsonNode binary(Schema schema, long length) {
    byte[] bytes = in.bytes(length);
    LogicalTypes.Decimal decimal = decimal(schema);
    if (decimal != null && length > 0 && length <= SchemaJson.MAX_DIGITS / 2) {
      path.countText(decimal.getScale());
      return decimal.getScale() == 0
          ? BigIntegerNode.valueOf(new BigInteger(bytes))
          : DecimalNode.valueOf(new BigDecimal(new BigInteger(bytes), decimal.getScale()));
    }
    if (isUuid(schema)) {
      ByteBuffer halves = ByteBuffer.wrap(bytes);
      return TextNode.valueOf(new UUID(halves.getLong(), halves.getLong()).toString());
    }
    return TextNode.valueOf(Base64.getEncoder().encodeToString(bytes));
  }

  private JsonNode symbol(Schema schema) {
    String symbol = schema.getEnumSymbols().get(index(schema.getEnumSymbols(), "enum symbol"));
    path.countText(symbol.length());
    return TextNode.valueOf(symbol);
  }

  private int index(List<?> choices, String what) {
    long index = in.zigzag();
    if (index < 0 || index >= choices.size()) {
      throw path.error("there is no " + what + " with index " + index);
    }
    return (int) index;
  }

  private ObjectNode record(Schema schema) {
    ObjectNode record = JsonNodeFactory.instance.objectNode();
    for (Schema.Field field : schema.getFields()) {
      readInto(record, field.name(), field.schema());
    }
    return record;
  }

  private JsonNode array(Schema items) {
    ArrayNode array = JsonNodeFactory.instance.arrayNode();
    readBlocks(() -> {
      path.enter(array.size());
      array.add(read(items));
      path.leave();
    });
    return array;
  }

  private JsonNode map(Schema values) {
    ObjectNode map = JsonNodeFactory.instance.objectNode();
    readBlocks(() -> readInto(map, in.text(in.zigzag()), values));
    return map;
  }

  private void readInto(ObjectNode object, String name, Schema schema) {
    path.enter(name);
    object.set(name, read(schema));
    path.leave();
  }

  private void readBlocks(Runnable readItem) {
    for (long count = in.zigzag(); count != 0; count = in.zigzag()) {
      if (count < 0) {
        // The block's size in bytes follows a negative count.
        count = -count;
        in.zigzag();
      }
      // Items may take no bytes, so the bytes that are left do not bound the count.
      if (count < 0 || count > SchemaLimits.MAX_VALUES) {
        throw path.error(
            "the count is "
                + Long.toUnsignedString(count)
                + ", but a record may have "
                + SchemaLimits.MAX_VALUES
                + " values");
      }
      for (long i = 0; i < count; i++) {
        readItem.run();
      }
    }
  }
}
