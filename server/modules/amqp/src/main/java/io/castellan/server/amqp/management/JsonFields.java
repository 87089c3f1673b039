package io.castellan.server.amqp.management;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.json.JsonMappers;
import java.util.List;
import java.util.stream.Stream;

/** An object that a client has sent. A field of the wrong type gets 400, and null is absent. */
record JsonFields(JsonNode json) {
  static final JsonFields EMPTY = new JsonFields(JsonMappers.object());

  boolean has(String name) {
    return json.hasNonNull(name);
  }

  JsonNode get(String name) {
    return json.path(name);
  }

  JsonFields require(String... names) {
    List<String> missing =
        Stream.of(names)
            .filter(name -> !has(name))
            .map(name -> "{key_missing," + name + "}")
            .toList();
    if (!missing.isEmpty()) {
      throw ApiException.badRequest("[" + String.join(",", missing) + "]");
    }
    return this;
  }

  String text(String name) {
    return require(name).text(name, "");
  }

  String text(String name, String absent) {
    if (has(name) && !get(name).isTextual()) {
      throw wrong(name, "a string");
    }
    return has(name) ? get(name).textValue() : absent;
  }

  /** Returns a field that AMQP sends as a short string. */
  String name(String name) {
    return shortString(name, text(name));
  }

  static String shortString(String what, String text) {
    int bytes = ShortString.length(text);
    if (bytes > ShortString.MAX_LENGTH) {
      throw ApiException.badRequest(
          what + " should be less than 255 bytes, actually was " + bytes + "\n");
    }
    return text;
  }

  /** Like numbers, flags may be quoted, as forms and old tools send them. */
  boolean flag(String name, boolean absent) {
    return switch (has(name) ? get(name).asText() : Boolean.toString(absent)) {
      case "true" -> true;
      case "false" -> false;
      default -> throw ApiException.badRequest(List.of("not_boolean", get(name)));
    };
  }

  long number(String name, long absent) {
    try {
      return has(name) ? Long.parseLong(get(name).asText()) : absent;
    } catch (NumberFormatException e) {
      throw ApiException.badRequest(List.of("not_integer", get(name)));
    }
  }

  /** Returns a nested object. RabbitMQ writes an empty one as an array. */
  JsonFields object(String name) {
    if (!has(name) || (get(name).isArray() && get(name).isEmpty())) {
      return EMPTY;
    } else if (!get(name).isObject()) {
      throw wrong(name, "an object");
    }
    return new JsonFields(get(name));
  }

  FieldTable table(String name) {
    return ManagementJson.table(object(name).json);
  }

  List<JsonFields> objects(String name) {
    if (has(name)
        && !(get(name).isArray() && get(name).valueStream().allMatch(JsonNode::isObject))) {
      throw wrong(name, "a list of objects");
    }
    return get(name).valueStream().map(JsonFields::new).toList();
  }

  List<Long> offsets(String name) {
    if (has(name)
        && !(get(name).isArray()
            && get(name)
                .valueStream()
                .allMatch(each -> each.canConvertToLong() && each.asLong() >= 0))) {
      throw wrong(name, "a list of offsets");
    }
    return get(name).valueStream().map(JsonNode::asLong).toList();
  }

  /** Returns a list of strings, which may also be one string with commas. */
  List<String> tags(String name) {
    Stream<String> tags =
        get(name).isArray()
            ? get(name).valueStream().map(JsonNode::asText)
            : Stream.of(text(name, "").split(","));
    return tags.map(String::strip).filter(tag -> !tag.isEmpty()).distinct().toList();
  }

  /** Sets a field that the path gives, over any that the body has. */
  JsonFields with(String name, String value) {
    return new JsonFields(
        JsonMappers.object().<ObjectNode>setAll((ObjectNode) json).put(name, value));
  }

  JsonFields withDefault(String name, String value) {
    return has(name) ? this : with(name, value);
  }

  private static ApiException wrong(String name, String expected) {
    return ApiException.badRequest(name + " should be " + expected);
  }
}
