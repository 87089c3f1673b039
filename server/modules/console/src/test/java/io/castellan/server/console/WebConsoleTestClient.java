package io.castellan.server.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.server.http.HttpTarget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An HTTP client for tests. It requests console pages like a browser without JavaScript, and calls
 * the JSON API like a script.
 */
public final class WebConsoleTestClient {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern CSRF_FIELD = Pattern.compile("name=\"_csrf\" value=\"([^\"]+)\"");

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .cookieHandler(new CookieManager())
          .build();
  private final String baseUrl;
  private final Map<String, String> headers = new LinkedHashMap<>();

  /** A response of the console. */
  public record Response(int status, HttpHeaders headers, String body) {
    /** Fails unless the response has the given status. */
    public Response expect(int expectedStatus) {
      assertEquals(expectedStatus, status, body);
      return this;
    }

    /** Fails unless the body contains the given text. */
    public Response expectText(String text) {
      assertTrue(body.contains(text), () -> "missing \"" + text + "\" in " + body);
      return this;
    }

    public String header(String name) {
      return headers.firstValue(name).orElse("");
    }

    public JsonNode json() {
      try {
        return JSON.readTree(body);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  public WebConsoleTestClient(int port) {
    this("http://127.0.0.1:" + port);
  }

  public WebConsoleTestClient(String baseUrl) {
    this.baseUrl = baseUrl;
  }

  /** Adds a header to all later requests. */
  public WebConsoleTestClient withHeader(String name, String value) {
    headers.put(name, value);
    return this;
  }

  /** Sends HTTP Basic credentials with all later requests. */
  public WebConsoleTestClient withBasicAuth(String user, String password) {
    byte[] pair = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
    return withHeader("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair));
  }

  public Response get(String path) {
    return send(request(path));
  }

  /**
   * Sends a GET request to the web console's API, asserts that the status is 200, and returns the
   * JSON response.
   */
  public JsonNode api(String path) {
    return get("/api/v1" + path).expect(200).json();
  }

  /**
   * Sends a request with a JSON body to the web console's API. A String body is sent unchanged; any
   * other body is serialized to JSON.
   */
  public Response api(String method, String path, Object body) {
    try {
      return send(
          method,
          "/api/v1" + path,
          "application/json",
          body instanceof String text ? text : JSON.writeValueAsString(body));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Opens a page and submits a form with that page's CSRF token. */
  public Response submit(String page, String action, Map<String, String> fields) {
    Matcher token = CSRF_FIELD.matcher(get(page).expect(200).body());
    assertTrue(token.find(), page + " has no form");
    StringJoiner form = new StringJoiner("&").add("_csrf=" + token.group(1));
    fields.forEach((name, value) -> form.add(name + "=" + HttpTarget.encode(value)));
    return send("POST", action, "application/x-www-form-urlencoded", form.toString());
  }

  /** Logs in through the login form. */
  public WebConsoleTestClient logIn(String user, String password) {
    submit("/login", "/login", Map.of("user", user, "secret", password)).expect(303);
    return this;
  }

  public Response send(String method, String path, String contentType, String body) {
    return send(
        request(path)
            .header("Content-Type", contentType)
            .method(method, HttpRequest.BodyPublishers.ofString(body)));
  }

  private HttpRequest.Builder request(String path) {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(baseUrl + path));
    headers.forEach(request::header);
    return request;
  }

  private Response send(HttpRequest.Builder request) {
    try {
      HttpResponse<String> response =
          http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return new Response(response.statusCode(), response.headers(), response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
