package io.castellan.server.console.web;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.console.common.ConsoleException;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts an HTTP request's path variables, query, form fields and JSON body to the Java record
 * that holds a route's parameters.
 *
 * <p>In a query or a form, an empty field counts as absent. A list is sent as a repeated field; a
 * list of numbers may be comma-separated. A map is sent as one field with a {@code key=value} pair
 * on each line. A nested Java record, or a list of them, is sent as one field that holds JSON.
 *
 * <p>Jackson's object mapper is used only to parse JSON text. Creating it loads hundreds of
 * classes, which would delay the first page.
 */
final class HttpParameterBinder {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** The value of an omitted parameter, by its type. For other types, it is null. */
  private static final Map<Class<?>, Object> DEFAULTS =
      Map.of(boolean.class, false, List.class, List.of(), Map.class, Map.of());

  private HttpParameterBinder() {}

  /**
   * Builds a Java record of the given type from the parameters of an HTTP request.
   *
   * @param fields the path variables, query parameters and form fields; they take precedence over
   *     the JSON body
   * @param json the JSON body, or empty
   * @throws ConsoleException naming the parameter that is missing or invalid
   */
  static <I extends Record> I bind(Class<I> type, Map<String, List<String>> fields, String json) {
    JsonNode body = json.isBlank() ? NODES.objectNode() : parse("The body", json);
    if (!(body instanceof ObjectNode values)) {
      throw ConsoleException.badRequest("The body must be a JSON object.");
    }
    for (RecordComponent component : type.getRecordComponents()) {
      List<String> texts = new ArrayList<>(fields.getOrDefault(component.getName(), List.of()));
      texts.removeIf(String::isEmpty);
      if (!texts.isEmpty()) {
        values.set(component.getName(), fromText(component, texts));
      }
    }
    return type.cast(toRecord("", type, values));
  }

  /**
   * Checks that the Java record has a component for each of the given parameter names.
   *
   * @param prefix the path of a nested record in the request, for the error message
   */
  static void requireKnown(String prefix, Class<?> type, Iterable<String> parameters) {
    List<String> names =
        Arrays.stream(type.getRecordComponents()).map(RecordComponent::getName).toList();
    for (String parameter : parameters) {
      if (!names.contains(parameter)) {
        throw ConsoleException.badRequest(
            prefix + parameter + " is not a known field. The fields are " + names + ".");
      }
    }
  }

  /** Returns whether the HTTP parameter for this Java record component is required. */
  static boolean isRequired(RecordComponent component) {
    return !DEFAULTS.containsKey(component.getType()) && !isNullable(component);
  }

  static boolean isNullable(RecordComponent component) {
    return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  private static JsonNode fromText(RecordComponent component, List<String> texts) {
    Class<?> type = component.getType();
    if (type == Map.class) {
      return keyValueLines(component.getName(), texts.get(0));
    }
    Type element = type == List.class ? lastTypeArgument(component.getGenericType()) : type;
    if (element instanceof Class<?> elementClass && elementClass.isRecord()) {
      return parse(component.getName(), texts.get(0));
    }
    if (type != List.class) {
      return TextNode.valueOf(texts.get(0));
    }
    ArrayNode list = NODES.arrayNode();
    for (String text : texts) {
      Arrays.stream(element == String.class ? new String[] {text} : text.split("[,\\s]+", -1))
          .filter(item -> !item.isEmpty())
          .forEach(list::add);
    }
    return list;
  }

  private static ObjectNode keyValueLines(String name, String text) {
    ObjectNode map = NODES.objectNode();
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      int equals = line.indexOf('=');
      if (equals > 0) {
        map.put(line.substring(0, equals).strip(), line.substring(equals + 1).strip());
      } else if (!line.isBlank()) {
        throw ConsoleException.badRequest(
            "Line " + (i + 1) + " of " + name + " is not in the format key=value.");
      }
    }
    return map;
  }

  private static JsonNode parse(String subject, String json) {
    try {
      return ApiJson.MAPPER.readTree(json);
    } catch (JsonProcessingException e) {
      throw ConsoleException.badRequest(
          subject
              + " is not valid JSON, or is too large"
              + (e.getLocation() == null
                  ? "."
                  : " (at character " + e.getLocation().getCharOffset() + ")."));
    }
  }

  /** Converts the value of the parameter {@code name} to the given Java type. */
  private static Object convert(String name, Type type, JsonNode value) {
    if (type instanceof Class<?> plain) {
      if (plain.isRecord()) {
        require(value.isObject(), name, "an object");
        return toRecord(name + ".", plain, value);
      }
      Object scalar =
          value.isValueNode() && !value.isNull() ? toScalar(plain, value.asText()) : null;
      require(scalar != null, name, expectation(plain));
      return Objects.requireNonNull(scalar);
    }
    Type elementType = lastTypeArgument(type);
    if (((ParameterizedType) type).getRawType() == List.class) {
      require(value.isArray(), name, "a list");
      List<Object> list = new ArrayList<>();
      for (JsonNode element : value) {
        list.add(convert(name, elementType, element));
      }
      return list;
    }
    require(value.isObject(), name, "an object");
    Map<String, Object> map = new LinkedHashMap<>();
    for (Map.Entry<String, JsonNode> entry : value.properties()) {
      map.put(entry.getKey(), convert(name, elementType, entry.getValue()));
    }
    return map;
  }

  private static Object toRecord(String prefix, Class<?> type, JsonNode values) {
    RecordComponent[] components = type.getRecordComponents();
    requireKnown(prefix, type, values::fieldNames);
    Class<?>[] types = new Class<?>[components.length];
    @Nullable Object[] arguments = new Object[components.length];
    for (int i = 0; i < components.length; i++) {
      RecordComponent component = components[i];
      String name = component.getName();
      types[i] = component.getType();
      if (values.hasNonNull(name)) {
        arguments[i] = convert(prefix + name, component.getGenericType(), values.get(name));
      } else if (isRequired(component)) {
        throw ConsoleException.badRequest(prefix + name + " is required.");
      } else {
        arguments[i] = DEFAULTS.get(types[i]);
      }
    }
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return constructor.newInstance(arguments);
    } catch (ReflectiveOperationException e) {
      // A record's constructor may reject a value.
      throw e.getCause() instanceof ConsoleException rejection
          ? rejection
          : new IllegalStateException("Cannot create " + type.getSimpleName(), e);
    }
  }

  /** Parses a string, number, boolean or enum constant. Returns null if the text is not valid. */
  private static @Nullable Object toScalar(Class<?> type, String text) {
    if (type == String.class) {
      return text;
    }
    String word = text.strip();
    try {
      if (type == short.class || type == Short.class) {
        return Short.valueOf(word);
      } else if (type == int.class || type == Integer.class) {
        return Integer.valueOf(word);
      } else if (type == long.class || type == Long.class) {
        return Long.valueOf(word);
      } else if (type == double.class || type == Double.class) {
        return Double.valueOf(word);
      }
    } catch (NumberFormatException e) {
      return null;
    }
    if (type == boolean.class || type == Boolean.class) {
      boolean isTrue = word.equalsIgnoreCase("true");
      return (isTrue || word.equalsIgnoreCase("false")) ? isTrue : null;
    }
    for (Enum<?> constant : type.asSubclass(Enum.class).getEnumConstants()) {
      if (constant.name().equalsIgnoreCase(word)) {
        return constant;
      }
    }
    return null;
  }

  private static String expectation(Class<?> type) {
    if (type.isEnum()) {
      return "one of " + Arrays.toString(type.getEnumConstants());
    } else if (type == boolean.class || type == Boolean.class) {
      return "true or false";
    } else if (type == double.class || type == Double.class) {
      return "a number";
    }
    return type == String.class ? "text" : "a whole number that is not too large";
  }

  private static void require(boolean valid, String name, String expectation) {
    if (!valid) {
      throw ConsoleException.badRequest(name + " must be " + expectation + ".");
    }
  }

  /** Returns the element type of a list, or the value type of a map. */
  private static Type lastTypeArgument(Type type) {
    Type[] arguments = ((ParameterizedType) type).getActualTypeArguments();
    return arguments[arguments.length - 1];
  }
}
