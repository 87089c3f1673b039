package io.castellan.server.kafka.zk.data;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.json.JsonFactories;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A JSON object parsed from a znode, with typed accessors whose errors name the znode and the key.
 * Depth and size are bounded by the parser and by the znode size limit.
 */
final class ZnodeJsonObject {

  private final String path;
  private final Map<String, Object> values;

  private ZnodeJsonObject(String path, Map<String, Object> values) {
    this.path = path;
    this.values = values;
  }

  /** Parses a znode that must contain a JSON object. */
  static ZnodeJsonObject parse(String path, byte @Nullable [] data) {
    Object value = parseValue(path, data);
    if (value instanceof ZnodeJsonObject object) {
      return object;
    }
    throw new MalformedKafkaZnodeException(path, "expected: a JSON object");
  }

  /** Parses a znode's data as JSON and returns an object, list, string, number or boolean. */
  static Object parseValue(String path, byte @Nullable [] data) {
    if (data == null || data.length == 0) {
      throw new MalformedKafkaZnodeException(path, "no data; expected: JSON");
    }
    try (JsonParser parser = JsonFactories.UNCACHED.createParser(data)) {
      parser.nextToken();
      Object value = value(path, parser);
      return value == null ? false : value;
    } catch (JsonProcessingException e) {
      throw new MalformedKafkaZnodeException(
          path, "not JSON: " + firstLine(e.getOriginalMessage()));
    } catch (IOException e) {
      // Parsing failed because the znode's bytes are not valid text.
      throw new MalformedKafkaZnodeException(path, "not JSON: " + firstLine(e.getMessage()));
    }
  }

  private static String firstLine(@Nullable String text) {
    return text == null ? "unreadable" : text.lines().findFirst().orElse("unreadable");
  }

  private static @Nullable Object value(String path, JsonParser parser) throws IOException {
    JsonToken token = parser.currentToken();
    if (token == null) {
      throw new MalformedKafkaZnodeException(path, "unexpected end of JSON");
    }
    return switch (token) {
      case START_OBJECT -> {
        Map<String, Object> values = new LinkedHashMap<>();
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
          String name = parser.currentName();
          parser.nextToken();
          Object value = value(path, parser);
          if (value != null) {
            values.put(name, value);
          }
        }
        yield new ZnodeJsonObject(path, values);
      }
      case START_ARRAY -> {
        List<Object> list = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          Object value = value(path, parser);
          if (value != null) {
            list.add(value);
          }
        }
        yield list;
      }
      case VALUE_NULL -> null;
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> parser.getNumberValue();
      case VALUE_STRING -> parser.getText();
      case FIELD_NAME, END_OBJECT, END_ARRAY, VALUE_EMBEDDED_OBJECT, NOT_AVAILABLE ->
          throw new MalformedKafkaZnodeException(path, "not JSON: " + token);
    };
  }

  /** Returns the keys of this JSON object in the order in which they appear in the znode's data. */
  Set<String> keys() {
    return values.keySet();
  }

  boolean has(String key) {
    return values.containsKey(key);
  }

  /** Returns a string value, or null if the key is absent. A number is converted to a string. */
  @Nullable String textOrNull(String key) {
    Object value = values.get(key);
    return value instanceof String || value instanceof Number ? value.toString() : null;
  }

  String text(String key) {
    String text = textOrNull(key);
    if (text == null) {
      throw invalidValue(key, "a string");
    }
    return text;
  }

  int intValue(String key) {
    long value = longValue(key);
    if (value != (int) value) {
      throw invalidValue(key, "a 32-bit integer");
    }
    return (int) value;
  }

  int intOr(String key, int defaultValue) {
    return values.containsKey(key) ? intValue(key) : defaultValue;
  }

  /** Returns an integer value. Accepts a numeric string, which older writers produced. */
  long longValue(String key) {
    Object value = values.get(key);
    if (value instanceof Number number) {
      return number.longValue();
    }
    if (value instanceof String text) {
      try {
        return Long.parseLong(text);
      } catch (NumberFormatException e) {
        throw invalidValue(key, "a number");
      }
    }
    throw invalidValue(key, "a number");
  }

  ZnodeJsonObject object(String key) {
    if (values.get(key) instanceof ZnodeJsonObject object) {
      return object;
    }
    throw invalidValue(key, "an object");
  }

  /** Returns a nested object, or an empty one if the key is absent. */
  ZnodeJsonObject objectOrEmpty(String key) {
    return values.containsKey(key) ? object(key) : new ZnodeJsonObject(path, Map.of());
  }

  List<Integer> ints(String key) {
    List<Integer> ints = new ArrayList<>();
    for (Object element : list(key)) {
      if (!(element instanceof Number number)) {
        throw invalidValue(key, "a list of numbers");
      }
      ints.add(number.intValue());
    }
    return ints;
  }

  List<String> texts(String key) {
    List<String> texts = new ArrayList<>();
    for (Object element : list(key)) {
      texts.add(String.valueOf(element));
    }
    return texts;
  }

  List<ZnodeJsonObject> objects(String key) {
    List<ZnodeJsonObject> objects = new ArrayList<>();
    for (Object element : list(key)) {
      if (!(element instanceof ZnodeJsonObject object)) {
        throw invalidValue(key, "a list of objects");
      }
      objects.add(object);
    }
    return objects;
  }

  private List<?> list(String key) {
    if (values.get(key) instanceof List<?> list) {
      return list;
    }
    throw invalidValue(key, "a list");
  }

  private MalformedKafkaZnodeException invalidValue(String key, String expected) {
    return new MalformedKafkaZnodeException(
        path, key + ": " + values.get(key) + "; expected: " + expected);
  }
}
