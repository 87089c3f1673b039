package io.castellan.server.amqp.management;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An authenticated request. It belongs to the thread that serves it. */
final class ManagementRequest {
  private final Definitions definitions;
  private final ManagementUser caller;
  private final String method;
  private final HttpTarget target;
  private final Function<String, @Nullable String> headers;
  private final byte[] body;
  private final Map<String, String> variables = new HashMap<>();

  ManagementRequest(
      Definitions definitions,
      ManagementUser caller,
      String method,
      String target,
      Function<String, @Nullable String> headers,
      byte[] body) {
    this.definitions = definitions;
    this.caller = caller;
    this.method = method.equals("HEAD") ? "GET" : method;
    this.headers = headers;
    this.body = body;
    try {
      this.target = HttpTarget.parse(target);
    } catch (IllegalArgumentException e) {
      throw ApiException.badRequest("The URL is not percent-encoded");
    }
  }

  ManagementUser caller() {
    return caller;
  }

  String method() {
    return method;
  }

  List<String> segments() {
    return target.segments();
  }

  void bind(String variable, String value) {
    variables.put(variable, value);
  }

  boolean has(String variable) {
    return variables.containsKey(variable);
  }

  /** Returns a variable of the route's path. */
  String path(String variable) {
    return requireNonNull(variables.get(variable));
  }

  /** Returns the path's vhost, or throws 404. */
  String vhost() {
    String vhost = path("vhost");
    if (definitions.vhost(vhost) == null) {
      throw method.equals("PUT") || method.equals("POST")
          ? ApiException.missing("vhost_not_found")
          : ApiException.notFound();
    }
    return vhost;
  }

  /** Returns the vhosts that a list covers: the path's, or else all that the caller may enter. */
  Predicate<String> scope() {
    return has("vhost") ? vhost()::equals : vhost -> caller.mayEnter(definitions, vhost);
  }

  /** Returns the definitions of a kind in the {@link #scope}. */
  <T extends Definition> Stream<T> all(Class<T> kind) {
    Predicate<String> scope = scope();
    return definitions.all(kind).filter(definition -> scope.test(definition.vhost()));
  }

  VhostAccess access() {
    return caller.access(definitions, vhost());
  }

  /** Returns a parameter of the query, or an empty string. */
  String query(String name) {
    return target.query().getOrDefault(name, List.of("")).get(0);
  }

  boolean isSet(String name) {
    return query(name).equalsIgnoreCase("true");
  }

  int number(String name, int absent) {
    if (!query(name).matches("\\d{0,9}")) {
      throw ApiException.badRequest(List.of("not_integer", query(name)));
    }
    return query(name).isEmpty() ? absent : Integer.parseInt(query(name));
  }

  @Nullable String header(String name) {
    return headers.apply(name);
  }

  byte[] bytes() {
    return body;
  }

  /** Returns the body, with the path's variables as fields. No body is an empty object. */
  JsonFields body() {
    JsonNode json;
    try {
      json = body.length == 0 ? JsonMappers.object() : ManagementJson.parse(body);
    } catch (StreamConstraintsException e) {
      throw ApiException.badRequest("The JSON has too many values, or is nested too deeply");
    } catch (IOException e) {
      throw ApiException.badJson("not_json", e);
    }
    if (!(json instanceof ObjectNode object)) {
      throw ApiException.badRequest("not_json");
    }
    variables.forEach(object::put);
    return new JsonFields(object);
  }
}
