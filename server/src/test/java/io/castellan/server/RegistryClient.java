package io.castellan.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.registry.core.RegistryJson;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;

/** An HTTP client of one node's schema registry. */
record RegistryClient(HttpClient http, String url, Map<String, String> headers) {
  private static final HttpClient PLAIN =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  static RegistryClient of(int port) {
    return new RegistryClient(PLAIN, "http://127.0.0.1:" + port, Map.of());
  }

  RegistryClient with(String header, String value) {
    return new RegistryClient(http, url, Map.of(header, value));
  }

  /** Returns a request for a schema that differs for each name. */
  static String schema(String name) {
    return JsonMappers.object()
        .put("schema", "{\"type\":\"fixed\",\"name\":\"" + name + "\",\"size\":1}")
        .toString();
  }

  HttpResponse<String> send(String method, String path, String body) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + path))
            .timeout(Duration.ofSeconds(60))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    headers.forEach(request::header);
    return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
  }

  String get(String path) {
    return send("GET", path, "").body();
  }

  /** Registers {@link #schema}, and returns the response. */
  JsonNode register(String subject, String name) {
    return RegistryJson.parse(
        send("POST", "/subjects/" + subject + "/versions", schema(name)).body().getBytes(UTF_8));
  }

  /** Registers {@link #schema} and returns its id. */
  int id(String subject, String name) {
    return id(subject, name, 0);
  }

  /** Retries a 5xx, as Confluent's clients do. */
  int id(String subject, String name, int retries) {
    JsonNode response = register(subject, name);
    for (int retry = 0; retry < retries && response.path("error_code").asInt() > 50000; retry++) {
      response = register(subject, name);
    }
    assertTrue(response.has("id"), response::toString);
    return response.path("id").asInt();
  }
}
