package io.castellan.server.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.schemas.InvalidSchemaException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The keywords of drafts 4 to 2020-12 that constrain a value, and what each must hold. */
final class Keywords {
  static final Set<String> TYPES =
      Set.of("null", "boolean", "integer", "number", "string", "array", "object");

  private Keywords() {}

  /** Checks a schema's own keywords, and passes on the schemas in them. */
  static void check(JsonNode schema, Consumer<JsonNode> subschemas) {
    for (Map.Entry<String, JsonNode> property : schema.properties()) {
      String keyword = property.getKey();
      JsonNode value = property.getValue();
      List<JsonNode> items = value.isArray() ? value.valueStream().toList() : List.of(value);
      switch (keyword) {
        case "type" ->
            require(
                items.stream()
                    .allMatch(type -> type.isTextual() && TYPES.contains(type.textValue())),
                keyword,
                "one or more of " + new TreeSet<>(TYPES),
                value);
        case "$ref", "pattern" -> require(value.isTextual(), keyword, "a string", value);
        case "enum" ->
            require(
                value.isArray() && !hashesCollide(value),
                keyword,
                value.isArray() ? "free of hash collisions" : "an array",
                value);
        case "required" ->
            require(
                value.isArray() && items.stream().allMatch(JsonNode::isTextual),
                keyword,
                "an array of names",
                value);
        case "uniqueItems" -> require(value.isBoolean(), keyword, "true or false", value);
        case "multipleOf" ->
            require(
                value.isNumber() && value.decimalValue().signum() > 0,
                keyword,
                "a positive number",
                value);
        case "minimum",
            "maximum",
            "minLength",
            "maxLength",
            "minItems",
            "maxItems",
            "minProperties",
            "maxProperties",
            "minContains",
            "maxContains" ->
            require(value.isNumber(), keyword, "a number", value);
        case "exclusiveMinimum", "exclusiveMaximum" ->
            require(value.isNumber() || value.isBoolean(), keyword, "a number", value);
        case "additionalProperties",
            "additionalItems",
            "unevaluatedProperties",
            "unevaluatedItems",
            "propertyNames",
            "contains",
            "not",
            "if",
            "then",
            "else" ->
            subschemas.accept(schema(keyword, value));
        case "items" -> items.forEach(item -> subschemas.accept(schema(keyword, item)));
        case "allOf", "anyOf", "oneOf", "prefixItems" -> {
          require(value.isArray(), keyword, "an array of schemas", value);
          items.forEach(item -> subschemas.accept(schema(keyword, item)));
        }
        case "properties",
            "patternProperties",
            "dependentSchemas",
            "dependencies",
            "dependentRequired" -> {
          require(value.isObject(), keyword, "an object", value);
          value.forEachEntry((name, item) -> {
            if (!item.isArray() || !keyword.startsWith("depend")) {
              subschemas.accept(schema(keyword + "/" + name, item));
            }
          });
        }
        default -> {}
      }
    }
  }

  static JsonNode schema(String place, JsonNode value) {
    require(
        value.isObject() || value.isBoolean(),
        place,
        "a schema, which is an object or a boolean",
        value);
    return value;
  }

  /**
   * Returns the type that a keyword applies to, or null if it is for any type or is only a note.
   */
  static @Nullable String typeOf(String keyword) {
    return switch (keyword) {
      case "minLength", "maxLength", "pattern" -> "string";
      case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf" -> "number";
      case "items",
          "prefixItems",
          "additionalItems",
          "unevaluatedItems",
          "minItems",
          "maxItems",
          "uniqueItems",
          "contains" ->
          "array";
      case "properties",
          "patternProperties",
          "additionalProperties",
          "unevaluatedProperties",
          "required",
          "propertyNames",
          "minProperties",
          "maxProperties",
          "dependencies",
          "dependentRequired",
          "dependentSchemas" ->
          "object";
      default -> null;
    };
  }

  /** Returns a value's type. An integer is a number here. */
  static String kind(JsonNode value) {
    return value.getNodeType().name().toLowerCase(Locale.ROOT);
  }

  /** Whether a keyword constrains a value by itself, and not by combining other schemas. */
  static boolean constrains(String keyword) {
    return typeOf(keyword) != null
        || List.of("type", "enum", "const", "not", "if").contains(keyword);
  }

  /** Whether a hash set of these items would take quadratic time to fill. */
  static boolean hashesCollide(JsonNode array) {
    Map<Integer, Set<JsonNode>> byHash = new HashMap<>();
    for (JsonNode item : array) {
      Set<JsonNode> same = byHash.computeIfAbsent(item.hashCode(), hash -> new HashSet<>(2));
      if (same.add(item) && same.size() > 100) {
        return true;
      }
    }
    return false;
  }

  private static void require(boolean valid, String keyword, String expected, JsonNode value) {
    if (!valid) {
      throw new InvalidSchemaException(
          "\"" + keyword + "\" must be " + expected + ", but is " + value);
    }
  }
}
