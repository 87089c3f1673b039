package io.castellan.server.schemas.registry.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.SchemaLimits;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The JSON of requests and of the topic's records. */
public final class RegistryJson {
  /** Bounds a tree, which takes many times the heap of its text. A schema is one token. */
  private static final int MAX_TOKENS = 100_000;

  private static final ObjectMapper MAPPER =
      JsonMappers.strict(
              JsonFactories.limited(limits ->
                  limits.maxTokenCount(MAX_TOKENS).maxNestingDepth(SchemaLimits.MAX_DEPTH)))
          .build();

  private RegistryJson() {}

  /** Converts a string, a number or a list of them. */
  public static JsonNode of(Object value) {
    return MAPPER.valueToTree(value);
  }

  /**
   * Parses an object.
   *
   * @throws IllegalArgumentException with the reason, if the bytes are anything else
   */
  public static ObjectNode parse(byte[] bytes) {
    try {
      if (MAPPER.readTree(bytes) instanceof ObjectNode object) {
        return object;
      }
      throw new IllegalArgumentException("expected a JSON object");
    } catch (IOException e) {
      throw new IllegalArgumentException(
          e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.getMessage(),
          e);
    }
  }

  /** Returns the field {@code id} of an object that may be too large or broken later on, or 0. */
  static int findId(byte[] bytes) {
    try (JsonParser parser = JsonFactories.DEFAULT.createParser(bytes)) {
      parser.nextToken();
      for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        parser.nextToken();
        if (name.equals("id")) {
          return parser.getValueAsInt();
        }
        parser.skipChildren();
      }
      return 0;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Parses what {@link #text} has returned. */
  static ObjectNode parse(@Nullable String text) {
    return text == null ? JsonMappers.object() : parse(text.getBytes(UTF_8));
  }

  /** Returns an object in its compact form, or null if it is empty or absent. */
  static @Nullable String text(JsonNode object) {
    return object.isEmpty() ? null : new String(JsonMappers.bytes(object), UTF_8);
  }

  /** Returns a field that must be a string. */
  static String string(JsonNode object, String field) {
    if (!object.path(field).isTextual()) {
      throw new IllegalArgumentException("\"" + field + "\" must be a string");
    }
    return object.path(field).textValue();
  }

  /** Returns a field that must be a 32-bit integer, which may be quoted. */
  static int integer(JsonNode object, String field) {
    try {
      return Integer.parseInt(object.path(field).asText());
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("\"" + field + "\" must be an integer", e);
    }
  }

  /** Returns a field that must be an object, or a missing node if it is null or absent. */
  static JsonNode optionalObject(JsonNode object, String field) {
    if (object.hasNonNull(field) && !object.path(field).isObject()) {
      throw new IllegalArgumentException("\"" + field + "\" must be an object");
    }
    return object.hasNonNull(field) ? object.path(field) : MissingNode.getInstance();
  }
}
