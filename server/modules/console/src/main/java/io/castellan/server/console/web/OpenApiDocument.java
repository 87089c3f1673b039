package io.castellan.server.console.web;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.ops.ApiJson;
import io.castellan.server.ops.OpenApiDescription;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Generates the OpenAPI 3.1 description of the console's API from the records of its routes. */
final class OpenApiDocument {
  private static final String JSON = "application/json";

  private OpenApiDocument() {}

  static String of(ConsoleRoutes routes, String apiPath) {
    ObjectNode root = JsonMappers.object().put("openapi", "3.1.0");
    root.putObject("info")
        .put("title", "Castellan console API")
        .put("version", "1")
        .put("description", ("The API of Castellan " + CastellanVersion.TEXT).strip());
    root.putArray("servers").addObject().put("url", apiPath);
    ObjectNode schemes = root.putObject("components").putObject("securitySchemes");
    ArrayNode security = root.putArray("security");
    // In OpenAPI, an empty security requirement makes authentication optional. A cluster without
    // SASL needs no credentials.
    security.addObject();
    for (String scheme : List.of("basic", "bearer")) {
      schemes.putObject(scheme).put("type", "http").put("scheme", scheme);
      security.addObject().putArray(scheme);
    }
    ObjectNode paths = root.putObject("paths");
    for (Route<?> route : routes.all()) {
      if (route.isInApi()) {
        describe(
            route,
            paths
                .withObjectProperty(route.path())
                .putObject(route.method().toLowerCase(Locale.ROOT)));
      }
    }
    return root.toPrettyString();
  }

  private static void describe(Route<?> route, ObjectNode operation) {
    operation.put("summary", route.summary());
    JavaType input = ApiJson.MAPPER.constructType(route.inputType());
    boolean hasBody = route.method().equals("POST") || route.method().equals("PUT");
    ArrayNode parameters = operation.putArray("parameters");
    ObjectNode body = JsonMappers.object().put("type", "object");
    for (RecordComponent component : route.inputType().getRecordComponents()) {
      boolean inPath = route.hasPathVariable(component.getName());
      if (hasBody && !inPath) {
        addProperty(body, input, component, HttpParameterBinder.isRequired(component));
      } else {
        parameters
            .addObject()
            .put("name", component.getName())
            .put("in", inPath ? "path" : "query")
            .put("required", inPath || HttpParameterBinder.isRequired(component))
            .set("schema", schema(input, component));
      }
    }
    if (hasBody) {
      setJsonContent(operation.putObject("requestBody").put("required", true), body);
    }

    ObjectNode responses = operation.putObject("responses");
    Class<?> output =
        route instanceof QueryRoute<?, ?> query
            ? query.outputType()
            : RequestDispatcher.ActionResult.class;
    if (output == FileDownloadResponse.class) {
      responses.putObject("200").put("description", "A file");
    } else {
      setJsonContent(responses.putObject("200").put("description", "Success"), schema(output));
    }
    setJsonContent(
        responses.putObject("default").put("description", "A failure"),
        schema(RequestDispatcher.ErrorResult.class));
  }

  private static void setJsonContent(ObjectNode message, ObjectNode schema) {
    message.putObject("content").putObject(JSON).set("schema", schema);
  }

  private static void addProperty(
      ObjectNode object, JavaType owner, RecordComponent component, boolean required) {
    ObjectNode schema = schema(owner, component);
    if (HttpParameterBinder.isNullable(component)) {
      String type = schema.get("type").asText();
      schema.putArray("type").add(type).add("null");
      if (schema.has("enum")) {
        schema.withArrayProperty("enum").addNull();
      }
    }
    object.withObjectProperty("properties").set(component.getName(), schema);
    if (required) {
      object.withArrayProperty("required").add(component.getName());
    }
  }

  private static ObjectNode schema(JavaType owner, RecordComponent component) {
    ObjectNode schema =
        schema(
            ApiJson.MAPPER
                .getTypeFactory()
                .resolveMemberType(component.getGenericType(), owner.getBindings()));
    OpenApiDescription description = component.getAnnotation(OpenApiDescription.class);
    return description == null ? schema : schema.put("description", description.value());
  }

  private static ObjectNode schema(Class<?> type) {
    return schema(ApiJson.MAPPER.constructType(type));
  }

  private static ObjectNode schema(JavaType type) {
    ObjectNode schema = JsonMappers.object();
    Class<?> raw = type.getRawClass();
    if (type.isCollectionLikeType() || type.isArrayType()) {
      schema.put("type", "array").set("items", schema(type.getContentType()));
    } else if (type.isMapLikeType()) {
      schema.put("type", "object").set("additionalProperties", schema(type.getContentType()));
    } else if (raw.isRecord()) {
      schema.put("type", "object");
      for (RecordComponent component : raw.getRecordComponents()) {
        addProperty(schema, type, component, HttpParameterBinder.isRequired(component));
      }
    } else if (raw.isEnum()) {
      ArrayNode values = schema.put("type", "string").putArray("enum");
      Arrays.stream(raw.getEnumConstants()).forEach(value -> values.add(((Enum<?>) value).name()));
    } else {
      schema.put("type", scalarType(raw));
    }
    return schema;
  }

  private static String scalarType(Class<?> type) {
    return switch (type.getSimpleName()) {
      case "String" -> "string";
      case "boolean", "Boolean" -> "boolean";
      case "short", "Short", "int", "Integer", "long", "Long" -> "integer";
      case "double", "Double" -> "number";
      default -> throw new IllegalArgumentException("The API cannot describe " + type.getName());
    };
  }
}
