package io.castellan.server.ops.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.http.HttpApi;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.UrlBuilder;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Calls RabbitMQ's management HTTP API as one user, for one operation. A refusal becomes an {@link
 * OperationException} with the server's reason. The methods block.
 */
public final class ManagementClient {
  /** The message for a login that fails without a more helpful reason. */
  public static final String LOGIN_REFUSED =
      "The AMQP server did not accept this user name and password.";

  private static final String WHOAMI = "/whoami";

  private final HttpApi api;
  private final String authorization;
  private final @Nullable String clientAddress;

  /**
   * Creates a client.
   *
   * @param authorization the user's Basic credentials, as a header value
   * @param clientAddress the user's address, or null if it is unknown
   */
  public ManagementClient(HttpApi api, String authorization, @Nullable String clientAddress) {
    this.api = api;
    this.authorization = authorization;
    this.clientAddress = clientAddress;
  }

  /** Returns a path below {@code /api} from names that may contain any character. */
  public static String path(String... segments) {
    for (String segment : segments) {
      // RabbitMQ resolves these even if they are encoded: to purge "." would delete "contents".
      if (segment.isEmpty() || segment.equals(".") || segment.equals("..")) {
        throw OperationException.badRequest(
            "The management API cannot address the name \"" + segment + "\".");
      }
    }
    return UrlBuilder.path((Object[]) segments);
  }

  /** Throws {@link AmqpLoginException} unless the user may use the API. */
  public void verifyLogin() {
    get(WHOAMI);
  }

  public ApiValue get(String target) {
    return parse(call("GET", target, ""));
  }

  public ApiValue post(String target, Map<String, ?> body) {
    return parse(call("POST", target, JsonMappers.DEFAULT.valueToTree(body).toString()));
  }

  /** Returns a response as the server wrote it. */
  public String getText(String target) {
    return call("GET", target, "").body();
  }

  /** Leaves it to the server to parse the JSON, and to say what is wrong with it. */
  public void postText(String target, String json) {
    call("POST", target, json);
  }

  /** Returns whether the resource is new. */
  public boolean put(String target, Map<String, ?> body) {
    return call("PUT", target, JsonMappers.DEFAULT.valueToTree(body).toString()).status() == 201;
  }

  public void delete(String target) {
    call("DELETE", target, "");
  }

  private HttpApi.Response call(String method, String target, String body) {
    HttpApi.Response response;
    try {
      response =
          api.call(
              new HttpApi.Request(method, "/api" + target, authorization, clientAddress, body));
    } catch (IOException e) {
      throw OperationException.unavailable(
          "The management API did not respond (" + e.getMessage() + ").");
    }
    int status = response.status();
    if (status / 100 == 2) {
      return response;
    }
    String reason = reason(response);
    if (status != 401 && status != 403) {
      throw failure(status, reason, target);
    }
    if (target.equals(WHOAMI)) {
      throw loginFailure(reason);
    }
    // The API answers 401 to a missing permission too. Only a refused login ends the session.
    verifyLogin();
    throw OperationException.forbidden("The AMQP server refused this: " + reason);
  }

  private static AmqpLoginException loginFailure(String reason) {
    if (reason.contains("localhost")) {
      return new AmqpLoginException("This user may log in only from the server's own machine.");
    }
    return new AmqpLoginException(
        reason.contains("management")
            ? "This user needs the tag management, policymaker, monitoring or administrator."
            : LOGIN_REFUSED);
  }

  private static OperationException failure(int status, String reason, String target) {
    if (status / 100 != 4 || target.equals(WHOAMI)) {
      return OperationException.unavailable("The management API failed: " + reason);
    }
    return status == 404 && reason.equals("Not Found.")
        ? OperationException.notFound("It does not exist, or is in a vhost that you may not use.")
        : new OperationException(Kind.ofRefusal(status), "The AMQP server refused this: " + reason);
  }

  private static String reason(HttpApi.Response response) {
    JsonNode body = JsonMappers.readOrMissing(JsonMappers.DEFAULT.reader(), response.body());
    ApiValue refusal = new ApiValue(body);
    String detail = refusal.text("detail");
    String reason = refusal.text("reason").strip() + (detail.isEmpty() ? "" : " (" + detail + ")");
    return (reason.isEmpty() ? "HTTP status " + response.status() : reason)
        + (reason.endsWith(".") ? "" : ".");
  }

  private static ApiValue parse(HttpApi.Response response) {
    try {
      return new ApiValue(JsonMappers.DEFAULT.readTree(response.body()));
    } catch (JsonProcessingException e) {
      throw OperationException.badResponse("The response of the management API is not JSON.");
    }
  }
}
