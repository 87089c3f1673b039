package io.castellan.server.schemas.protobuf;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.Descriptors.Descriptor;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.SchemaJson;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Base64;

/**
 * Converts between a well-known message's fields and the single value that people know it as: a
 * time, a number, or any JSON. A message that its type cannot represent stays as its fields.
 */
final class WellKnownTypes {
  static final String VALUE = "google.protobuf.Value";

  private static final String WRAPPERS = "google/protobuf/wrappers.proto";
  private static final int NANOS_PER_SECOND = 1_000_000_000;

  /** The seconds in a duration's text have at most 18 digits. */
  private static final long DURATION_LIMIT = 1_000_000_000_000_000_000L;

  private WellKnownTypes() {}

  static JsonNode toValue(Descriptor type, ObjectNode fields) {
    long seconds = fields.path("seconds").asLong();
    int nanos = fields.path("nanos").asInt();
    boolean isNormal = fields.size() == 2 && nanos > -NANOS_PER_SECOND && nanos < NANOS_PER_SECOND;
    return switch (type.getFullName()) {
      case "google.protobuf.Timestamp" ->
          isNormal
                  && nanos >= 0
                  && seconds > Instant.MIN.getEpochSecond() / 2
                  && seconds < Instant.MAX.getEpochSecond() / 2
              ? TextNode.valueOf(Instant.ofEpochSecond(seconds, nanos).toString())
              : fields;
      case "google.protobuf.Duration" ->
          isNormal && Long.signum(seconds) * nanos >= 0 && seconds / DURATION_LIMIT == 0
              ? TextNode.valueOf(
                  BigDecimal.valueOf(seconds)
                          .add(BigDecimal.valueOf(nanos, 9))
                          .stripTrailingZeros()
                          .toPlainString()
                      + "s")
              : fields;
      case "google.protobuf.Struct", "google.protobuf.ListValue" -> only(fields);
      case VALUE ->
          fields.isEmpty() || fields.has("null_value") ? NullNode.getInstance() : only(fields);
      case "confluent.type.Decimal" -> toDecimal(fields);
      default -> type.getFile().getName().equals(WRAPPERS) ? only(fields) : fields;
    };
  }

  static JsonNode toFields(Descriptor type, JsonNode value, DataPath path) {
    ObjectNode fields = JsonNodeFactory.instance.objectNode();
    return switch (type.getFullName()) {
      case "google.protobuf.Timestamp" -> value.isObject() ? value : fromTimestamp(value, path);
      case "google.protobuf.Duration" -> value.isObject() ? value : fromDuration(value, path);
      case "google.protobuf.Struct" -> fields.set("fields", value);
      case "google.protobuf.ListValue" -> fields.set("values", value);
      case VALUE ->
          switch (value.getNodeType()) {
            case OBJECT -> fields.set("struct_value", value);
            case ARRAY -> fields.set("list_value", value);
            case STRING -> fields.set("string_value", value);
            case NUMBER -> fields.set("number_value", value);
            case BOOLEAN -> fields.set("bool_value", value);
            default -> fields.put("null_value", 0);
          };
      case "confluent.type.Decimal" -> value.isNumber() ? fromDecimal(value.decimalValue()) : value;
      default -> type.getFile().getName().equals(WRAPPERS) ? fields.set("value", value) : value;
    };
  }

  private static JsonNode only(ObjectNode fields) {
    return fields.size() == 1 ? fields.elements().next() : fields;
  }

  private static JsonNode toDecimal(ObjectNode fields) {
    String unscaled = fields.path("value").asText();
    long scale = fields.path("scale").asLong();
    // Exponents are bounded, since a number is written with as many digits.
    if (unscaled.isEmpty()
        || fields.size() > 3
        || unscaled.length() > SchemaJson.MAX_DIGITS / 2
        || scale < -100
        || scale > 100) {
      return fields;
    }
    try {
      var number =
          new BigDecimal(new BigInteger(Base64.getDecoder().decode(unscaled)), (int) scale);
      // Readers round to a lower precision, so the digits alone would be another number.
      long precision = fields.path("precision").asLong();
      return precision == 0 || precision >= number.precision()
          ? DecimalNode.valueOf(number)
          : fields;
    } catch (IllegalArgumentException e) {
      // A schema can declare another message under this name.
      return fields;
    }
  }

  private static JsonNode fromDecimal(BigDecimal number) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("value", Base64.getEncoder().encodeToString(number.unscaledValue().toByteArray()))
        .put("precision", number.precision())
        .put("scale", number.scale());
  }

  private static JsonNode fromTimestamp(JsonNode value, DataPath path) {
    try {
      Instant time = OffsetDateTime.parse(value.asText()).toInstant();
      return JsonNodeFactory.instance
          .objectNode()
          .put("seconds", time.getEpochSecond())
          .put("nanos", time.getNano());
    } catch (DateTimeException e) {
      throw path.expected("a time such as \"2026-01-31T12:00:00Z\"", value);
    }
  }

  private static JsonNode fromDuration(JsonNode value, DataPath path) {
    String text = value.asText();
    if (!text.matches("-?\\d{1,18}(\\.\\d{1,9})?s")) {
      throw path.expected("a duration such as \"1.5s\"", value);
    }
    BigDecimal seconds = new BigDecimal(text.substring(0, text.length() - 1));
    return JsonNodeFactory.instance
        .objectNode()
        .put("seconds", seconds.longValue())
        .put("nanos", seconds.remainder(BigDecimal.ONE).movePointRight(9).intValue());
  }
}
