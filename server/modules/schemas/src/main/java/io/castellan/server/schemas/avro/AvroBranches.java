package io.castellan.server.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.UnionStyle;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import java.util.List;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Finds the branch of a union that would print a given JSON value, within one record. The encoder
 * writes that branch, and the decoder names every other one, so the two always agree.
 */
final class AvroBranches {
  private static final long MAX_STEPS = 20L * SchemaLimits.MAX_STEPS;

  /** The cost of a step that allocates, relative to one that only compares. */
  private static final int COSTLY = 40;

  private static final Match NONE = new Match(-1, false, -1);

  /**
   * The first branch that would print a value.
   *
   * @param index negative if there is none
   * @param named whether the value is below that branch's name
   * @param rival a later record, enum or fixed that would print the same, or -1
   */
  record Match(int index, boolean named, int rival) {}

  /** By union and value. Nested unions would otherwise take exponential time. */
  private final IdentityHashMap<Schema, IdentityHashMap<JsonNode, Match>> known =
      new IdentityHashMap<>(1);

  private long steps;

  /** Returns whether a value has only one reading, as in most optional fields. */
  static boolean isObvious(Schema union, JsonNode value) {
    return value.isNull()
        || (union.getTypes().size() - (union.getIndexNamed("null") == null ? 0 : 1) == 1
            && namedBy(union, value) == null);
  }

  /** Returns the branch whose name is an object's only key, as in Avro's own JSON encoding. */
  static @Nullable Integer namedBy(Schema union, JsonNode value) {
    return value.isObject() && value.size() == 1
        ? union.getIndexNamed(value.fieldNames().next())
        : null;
  }

  Match match(Schema union, JsonNode value) {
    if (!value.isContainerNode()) {
      return search(union, value);
    }
    var matches = known.computeIfAbsent(union, key -> new IdentityHashMap<>());
    Match match = matches.get(value);
    if (match == null) {
      count(COSTLY);
      match = search(union, value);
      matches.put(value, match);
    }
    return match;
  }

  private Match search(Schema union, JsonNode value) {
    List<Schema> branches = union.getTypes();
    Integer named = namedBy(union, value);
    if (named != null
        && !value.has("null")
        && prints(branches.get(named), value.elements().next())) {
      return new Match(named, true, -1);
    }
    for (int i = 0; i < branches.size(); i++) {
      if (prints(branches.get(i), value)) {
        for (int later = i + 1; later < branches.size(); later++) {
          count(1);
          // Only named types can occur twice in a union.
          if (branches.get(later).getType() == branches.get(i).getType()
              && prints(branches.get(later), value)) {
            return new Match(i, false, later);
          }
        }
        return new Match(i, false, -1);
      }
    }
    return NONE;
  }

  private boolean prints(Schema schema, JsonNode value) {
    count(1);
    return switch (schema.getType()) {
      case NULL -> value.isNull();
      case BOOLEAN -> value.isBoolean();
      case STRING -> value.isTextual();
      case ENUM -> value.isTextual() && schema.hasEnumSymbol(value.textValue());
      case INT, LONG ->
          TimeType.of(schema) != null
              ? value.isValueNode() && survives(schema, value)
              : value.isIntegralNumber()
                  && (schema.getType() == Schema.Type.INT
                      ? value.canConvertToInt()
                      : value.canConvertToLong());
      case FLOAT, DOUBLE ->
          value.isTextual()
              ? List.of("NaN", "Infinity", "-Infinity").contains(value.textValue())
              : value.isFloatingPointNumber() && survives(schema, value);
      case BYTES, FIXED ->
          (AvroDecoder.decimal(schema) == null ? value.isTextual() : value.isNumber())
              && survives(schema, value);
      case ARRAY -> value.isArray() && printsAll(schema.getElementType(), value);
      case MAP -> value.isObject() && printsAll(schema.getValueType(), value);
      case RECORD -> value.isObject() && printsFields(schema, value);
      case UNION -> match(schema, value).index >= 0;
    };
  }

  private boolean printsAll(Schema schema, JsonNode items) {
    for (JsonNode item : items) {
      if (!prints(schema, item)) {
        return false;
      }
    }
    return true;
  }

  private boolean printsFields(Schema record, JsonNode object) {
    if (object.size() != record.getFields().size()) {
      return false;
    }
    for (Schema.Field field : record.getFields()) {
      if (!object.has(field.name()) || !prints(field.schema(), object.get(field.name()))) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether a scalar is written the same after it has been encoded and decoded. */
  private boolean survives(Schema schema, JsonNode scalar) {
    JsonNode before = asParsed(scalar);
    count(COSTLY + before.asText().length() / COSTLY);
    try {
      byte[] bytes = AvroEncoder.encode(schema, before, guess -> {});
      JsonNode after =
          asParsed(AvroDecoder.decode(schema, ByteBuffer.wrap(bytes), UnionStyle.PLAIN));
      return before.isTextual() == after.isTextual()
          && before.isIntegralNumber() == after.isIntegralNumber()
          && before.asText().equals(after.asText());
    } catch (InvalidDataException e) {
      return false;
    }
  }

  /** Returns a decoded number as the encoder will get it from the printed text. */
  private static JsonNode asParsed(JsonNode scalar) {
    if (!scalar.isFloat() && !scalar.isDouble()) {
      return scalar;
    }
    String text = scalar.asText();
    return text.equals("-0.0")
        ? DoubleNode.valueOf(-0.0)
        : DecimalNode.valueOf(new BigDecimal(text));
  }

  private void count(int more) {
    steps += more;
    if (steps > MAX_STEPS) {
      throw new InvalidDataException("The record's unions are too complex to tell apart");
    }
  }
}
