package io.castellan.server.amqp.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.amqp.node.NodeException;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.HttpApi.Response;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends requests to one node, and turns what goes wrong into a {@link CliFailure}. */
final class NodeClient {
  static final int NOT_FOUND = 404;

  /** Opens a connection for one request. */
  interface Connector {
    Socket connect() throws IOException;
  }

  private final String node;
  private final Connector connector;
  private final int timeoutMs;

  /**
   * Creates a client.
   *
   * @param timeoutMs how long the node may take to answer; 0 for no limit
   */
  NodeClient(String node, Connector connector, int timeoutMs) {
    this.node = node;
    this.connector = connector;
    this.timeoutMs = timeoutMs;
  }

  /** Returns the path of a resource of the management API, such as a vhost's queue. */
  static String api(String collection, String... names) {
    StringBuilder path = new StringBuilder("/api/").append(collection);
    for (String name : names) {
      if (name.isEmpty()) {
        // The path would be that of another resource.
        throw CliFailure.badArgument("A name cannot be empty");
      }
      path.append('/').append(HttpTarget.encode(name));
    }
    return path.toString();
  }

  JsonNode get(String path) {
    return body(send("GET", path, ""));
  }

  /** Returns null if the resource does not exist. */
  @Nullable JsonNode find(String path) {
    Response response = send("GET", path, "");
    return response.status() == NOT_FOUND ? null : body(response);
  }

  /** Returns null if the node is not running. A wrong cookie is still a failure. */
  @Nullable JsonNode getIfUp(String path) {
    try {
      return body(exchange("GET", path, Map.of(), ""));
    } catch (IOException e) {
      if (e instanceof NodeException refusal && refusal.kind() != NodeException.Kind.NO_NODE) {
        throw unreachable(e);
      }
      return null;
    }
  }

  JsonNode status() {
    return get("/node/status");
  }

  void put(String path, JsonNode value) {
    body(send("PUT", path, CliJson.write(value)));
  }

  JsonNode post(String path) {
    return body(send("POST", path, ""));
  }

  /** Returns whether the resource existed. */
  boolean delete(String path) {
    return delete(path, Map.of());
  }

  boolean delete(String path, Map<String, String> headers) {
    Response response = send("DELETE", path, headers, "");
    if (response.status() != NOT_FOUND) {
      body(response);
    }
    return response.isSuccess();
  }

  Response send(String method, String path, String body) {
    return send(method, path, Map.of(), body);
  }

  private Response send(String method, String path, Map<String, String> headers, String body) {
    try {
      return exchange(method, path, headers, body);
    } catch (SocketTimeoutException e) {
      throw timedOut(timeoutMs);
    } catch (IOException e) {
      throw unreachable(e);
    }
  }

  private Response exchange(String method, String path, Map<String, String> headers, String body)
      throws IOException {
    try (Socket socket = connector.connect()) {
      socket.setSoTimeout(timeoutMs);
      return BlockingHttpClient.sendOn(socket, method, path, headers, body);
    }
  }

  /** Returns the body of a successful response. */
  static JsonNode body(Response response) {
    if (response.isSuccess()) {
      return response.body().isBlank() ? JsonMappers.object() : CliJson.parse(response.body());
    }
    throw errorField(response, "error").equals("not_running")
        ? CliFailure.appStopped()
        : CliFailure.error(CliFailure.UNAVAILABLE, reason(response));
  }

  static String reason(Response response) {
    String detail = errorField(response, "detail");
    String reason = errorField(response, "reason") + (detail.isEmpty() ? "" : ": " + detail);
    reason +=
        queues(response).map(queue -> "\n" + readableName(queue)).collect(Collectors.joining());
    return reason.isEmpty() ? "The node answered with status " + response.status() : reason;
  }

  /** Returns the queues that a failed health check names. */
  static Stream<JsonNode> queues(Response response) {
    return response.body().startsWith("{")
        ? CliJson.parse(response.body()).path("queues").valueStream()
        : Stream.empty();
  }

  static String readableName(JsonNode queue) {
    return CliTable.escape(queue.path("readable_name").asText());
  }

  static String errorField(Response response, String name) {
    JsonNode field =
        (response.body().startsWith("{") ? CliJson.parse(response.body()) : JsonMappers.object())
            .path(name);
    return field.isArray() ? String.join(": ", CliJson.texts(field)) : field.asText();
  }

  CliFailure timedOut(long limitMs) {
    return CliFailure.plain(
        CliFailure.TEMPORARY,
        "Error: operation on node " + node + " timed out. Timeout value used: " + limitMs);
  }

  private CliFailure unreachable(IOException cause) {
    return CliFailure.plain(
        CliFailure.UNAVAILABLE,
        """
        Error: unable to perform an operation on node '%s': %s

        Check that the node is running, that -n or RABBITMQ_NODENAME gives its name, and that this user has its cookie.\
        """
            .formatted(node, cause.getMessage()));
  }
}
