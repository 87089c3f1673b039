package io.castellan.server.console.web;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.exc.InvalidNullException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.ops.ApiJson;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts an HTTP request's path variables, query, form fields and JSON body to the Java record
 * that holds a route's parameters.
 *
 * <p>In a query or a form, an empty field counts as absent. A list is sent as a repeated field; a
 * list of numbers may be comma-separated. A map is sent as one field with a {@code key=value} pair
 * on each line. A nested Java record, or a list of them, is sent as one field that holds JSON.
 */
final class HttpParameterBinder {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** The types whose parameters are false or empty if omitted. Others are null or required. */
  private static final Set<Class<?>> WITH_DEFAULT = Set.of(boolean.class, List.class, Map.class);

  private static final ObjectMapper BINDER =
      JsonMappers.lenient(JsonFactories.DEFAULT.copy())
          .annotationIntrospector(new NullRules())
          .addModule(new SimpleModule().setDeserializerModifier(new ScalarRules()))
          .build();

  private HttpParameterBinder() {}

  /**
   * Builds a Java record of the given type from the parameters of an HTTP request.
   *
   * @param fields the path variables, query parameters and form fields; they take precedence over
   *     the JSON body
   * @param json the JSON body, or empty
   * @throws OperationException naming the parameter that is missing or invalid
   */
  static <I extends Record> I bind(Class<I> type, Map<String, List<String>> fields, String json) {
    JsonNode body = json.isBlank() ? NODES.objectNode() : parse("The body", json);
    if (!(body instanceof ObjectNode values)) {
      throw OperationException.badRequest("The body must be a JSON object.");
    }
    for (RecordComponent component : type.getRecordComponents()) {
      List<String> texts = new ArrayList<>(fields.getOrDefault(component.getName(), List.of()));
      texts.removeIf(String::isEmpty);
      if (!texts.isEmpty()) {
        values.set(component.getName(), fromText(component, texts));
      }
    }
    // Jackson would report the field that a typo leaves missing, rather than the typo.
    requireKnown("", type, values::fieldNames);
    try {
      return BINDER.treeToValue(values, type);
    } catch (MismatchedInputException e) {
      throw explain(e);
    } catch (JsonProcessingException e) {
      // A record's constructor may reject a value.
      throw e.getCause() instanceof OperationException rejection
          ? rejection
          : new IllegalStateException("Cannot create " + type.getSimpleName(), e);
    }
  }

  /**
   * Checks that the Java record has a component for each of the given parameter names.
   *
   * @param prefix the path of a nested record in the request, for the error message
   */
  static void requireKnown(String prefix, Class<?> type, Iterable<String> parameters) {
    for (String parameter : parameters) {
      if (!names(type).contains(parameter)) {
        throw OperationException.badRequest(prefix + parameter + notKnown(type));
      }
    }
  }

  /** Returns whether the HTTP parameter for this Java record component is required. */
  static boolean isRequired(RecordComponent component) {
    return !WITH_DEFAULT.contains(component.getType()) && !isNullable(component);
  }

  static boolean isNullable(RecordComponent component) {
    return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  private static JsonNode fromText(RecordComponent component, List<String> texts) {
    Class<?> type = component.getType();
    if (type == Map.class) {
      return keyValueLines(component.getName(), texts.get(0));
    }
    Class<?> element =
        type == List.class
            ? BINDER.constructType(component.getGenericType()).getContentType().getRawClass()
            : type;
    if (element.isRecord()) {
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
        throw OperationException.badRequest(
            "Line " + (i + 1) + " of " + name + " is not in the format key=value.");
      }
    }
    return map;
  }

  private static JsonNode parse(String subject, String json) {
    try {
      return ApiJson.MAPPER.readTree(json);
    } catch (JsonProcessingException e) {
      throw OperationException.badRequest(
          subject
              + " is not valid JSON, or is too large"
              + (e.getLocation() == null
                  ? "."
                  : " (at character " + e.getLocation().getCharOffset() + ")."));
    }
  }

  private static OperationException explain(MismatchedInputException e) {
    List<String> names = new ArrayList<>();
    boolean isElement = false;
    for (JsonMappingException.Reference step : e.getPath()) {
      isElement = step.getFieldName() == null || step.getFrom() instanceof Map;
      if (!isElement) {
        names.add(step.getFieldName());
      }
    }
    String problem;
    if (e instanceof UnrecognizedPropertyException unknown) {
      problem = notKnown(unknown.getReferringClass());
    } else if (e instanceof InvalidNullException && !isElement) {
      problem = " is required.";
    } else {
      problem = " must be " + expectation(e.getTargetType()) + ".";
    }
    return OperationException.badRequest(String.join(".", names) + problem);
  }

  private static String notKnown(Class<?> type) {
    return " is not a known field. The fields are " + names(type) + ".";
  }

  private static List<String> names(Class<?> type) {
    return Arrays.stream(type.getRecordComponents()).map(RecordComponent::getName).toList();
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
    }
    return switch (type.getSimpleName()) {
      case "String" -> "text";
      case "boolean", "Boolean" -> "true or false";
      case "double", "Double" -> "a number";
      case "short", "Short", "int", "Integer", "long", "Long" ->
          "a whole number that is not too large";
      default -> Collection.class.isAssignableFrom(type) ? "a list" : "an object";
    };
  }

  /** Tells Jackson what to do with an omitted or null parameter. No element may be null. */
  private static final class NullRules extends NopAnnotationIntrospector {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonSetter.Value findSetterInfo(Annotated member) {
      if (!(member instanceof AnnotatedParameter parameter)) {
        return JsonSetter.Value.empty();
      }
      var component = parameter.getDeclaringClass().getRecordComponents()[parameter.getIndex()];
      Nulls omitted = WITH_DEFAULT.contains(component.getType()) ? Nulls.AS_EMPTY : Nulls.SET;
      return JsonSetter.Value.construct(isRequired(component) ? Nulls.FAIL : omitted, Nulls.FAIL);
    }
  }

  /**
   * Replaces Jackson's lenient scalars. It would read {@code version=null} as an omitted version,
   * and so turn a conditional delete into an unconditional one.
   */
  private static final class ScalarRules extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> standard) {
      return bean.isRecordType() ? standard : new Scalar(bean.getBeanClass());
    }

    @Override
    public JsonDeserializer<?> modifyEnumDeserializer(
        DeserializationConfig config,
        JavaType type,
        BeanDescription bean,
        JsonDeserializer<?> standard) {
      return new Scalar(type.getRawClass());
    }
  }

  private static final class Scalar extends JsonDeserializer<Object> {
    private final Class<?> type;

    Scalar(Class<?> type) {
      this.type = type;
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      Object value = in.currentToken().isScalarValue() ? toScalar(type, in.getText()) : null;
      return value != null ? value : context.reportInputMismatch(type, "invalid");
    }

    @Override
    public Object getEmptyValue(DeserializationContext context) {
      return false;
    }
  }
}
