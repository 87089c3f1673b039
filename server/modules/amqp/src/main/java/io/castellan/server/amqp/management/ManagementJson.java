package io.castellan.server.amqp.management;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads JSON within bounds, and converts between it and AMQP's tables. */
final class ManagementJson {
  /** A tree takes up to a hundred times the size of its text, so its tokens are limited too. */
  private static final long MAX_TOKENS = 20_000;

  private static final long HEAP_BYTES_PER_TOKEN = 400;

  private static final ObjectMapper SMALL = mapper(MAX_TOKENS);
  private static final ObjectMapper LARGE =
      mapper(Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_TOKEN);

  private ManagementJson() {}

  private static ObjectMapper mapper(long maxTokens) {
    JsonFactory factory =
        JsonFactories.limited(limits ->
            limits
                .maxTokenCount(maxTokens)
                .maxNestingDepth(FieldTable.MAX_DEPTH / 2)
                .maxStringLength(Integer.MAX_VALUE));
    return JsonMappers.strict(factory)
        .addModule(new SimpleModule().addDeserializer(JsonNode.class, new FirstKeyWins()))
        .build();
  }

  static JsonNode parse(byte[] text) throws IOException {
    return SMALL.readTree(text);
  }

  /** Parses a text whose tree may take a quarter of the heap. */
  static JsonNode parseLarge(byte[] text) throws IOException {
    return LARGE.readTree(text);
  }

  static boolean startsWithObject(Path file) {
    try (JsonParser parser = SMALL.createParser(file.toFile())) {
      return parser.nextToken() == JsonToken.START_OBJECT;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns a failure as one line. A syntax error has its place, and none of the text's words. */
  static String describe(Exception failure) {
    if (!(failure instanceof JsonProcessingException syntax) || syntax.getLocation() == null) {
      return String.valueOf(failure.getMessage()).replaceAll("\\s+", " ").strip();
    }
    String cause =
        syntax
            .getOriginalMessage()
            .replaceFirst("(?s)^Unrecognized token.*", "Text needs double quotes")
            .replaceFirst("^Trailing token.*", "More text follows the end of the JSON")
            .replaceFirst(
                "^Unexpected character \\('([]}])'.*(double-quote|expected a).*",
                "Remove the comma before $1, or add the missing value")
            .replaceFirst("^Unexpected character \\('[/#]'.*", "JSON has no comments")
            .replaceFirst("\\[Source: .*line: (\\d+).*]", "line $1");
    return "line %d, column %d: %s"
        .formatted(syntax.getLocation().getLineNr(), syntax.getLocation().getColumnNr(), cause);
  }

  /** Parses what this server has stored. */
  static JsonNode parseStored(String text) {
    try {
      return LARGE.readTree(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns an object of alternating names and values. */
  static ObjectNode object(@Nullable Object... namesAndValues) {
    return add(JsonMappers.object(), namesAndValues);
  }

  static ObjectNode add(ObjectNode object, @Nullable Object... namesAndValues) {
    for (int i = 0; i < namesAndValues.length; i += 2) {
      object.set((String) namesAndValues[i], of(namesAndValues[i + 1]));
    }
    return object;
  }

  /** Converts a scalar, a collection, a table or a table's value. */
  static JsonNode of(@Nullable Object value) {
    if (value == null) {
      return NullNode.getInstance();
    } else if (value instanceof JsonNode node) {
      return node;
    } else if (value instanceof String text) {
      return TextNode.valueOf(text);
    } else if (value instanceof Boolean flag) {
      return BooleanNode.valueOf(flag);
    } else if (value instanceof Long || value instanceof Integer) {
      return LongNode.valueOf(((Number) value).longValue());
    } else if (value instanceof Number number) {
      return DoubleNode.valueOf(number.doubleValue());
    } else if (value instanceof byte[] bytes) {
      return TextNode.valueOf(Base64.getEncoder().encodeToString(bytes));
    } else if (value instanceof FieldValue field) {
      return of(field.value());
    } else if (value instanceof FieldTable table) {
      ObjectNode object = JsonMappers.object();
      table.entries().forEach((name, field) -> object.set(name, of(field)));
      return object;
    }
    ArrayNode array = JsonNodeFactory.instance.arrayNode();
    ((Collection<?>) value).forEach(item -> array.add(of(item)));
    return array;
  }

  static FieldTable table(JsonNode object) {
    Map<String, FieldValue> entries = new LinkedHashMap<>();
    object
        .properties()
        .forEach(entry ->
            entries.put(JsonFields.shortString("a key", entry.getKey()), value(entry.getValue())));
    return FieldTable.of(entries);
  }

  private static FieldValue value(JsonNode node) {
    return switch (node.getNodeType()) {
      case OBJECT -> FieldValue.of(table(node));
      case ARRAY -> FieldValue.of(node.valueStream().map(ManagementJson::value).toList());
      case BOOLEAN -> FieldValue.of(node.booleanValue());
      case NUMBER ->
          isLong(node) ? FieldValue.of(node.longValue()) : FieldValue.of(node.doubleValue());
      case STRING -> FieldValue.of(node.textValue());
      default -> FieldValue.VOID;
    };
  }

  static boolean isLong(JsonNode node) {
    return node.isIntegralNumber() && node.canConvertToLong();
  }

  /** Returns a value as RabbitMQ's error texts show it. */
  static String erlang(JsonNode node) {
    return node.isTextual() ? "<<\"" + node.textValue() + "\">>" : node.toString();
  }

  /** Keeps the first value of a repeated key, as RabbitMQ does. */
  private static final class FirstKeyWins extends JsonNodeDeserializer {
    private static final long serialVersionUID = 1L;

    @Override
    protected void _handleDuplicateField(
        JsonParser parser,
        DeserializationContext context,
        JsonNodeFactory nodes,
        String key,
        ObjectNode object,
        JsonNode first,
        JsonNode later) {
      object.set(key, first);
    }
  }
}
