package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Turns the registry on, registers schemas through each node, and expects each to serve them all.
 */
final class SchemaWorkload implements Workload {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final List<Integer> ports = new ArrayList<>();
  private final TopicWorkload topics;

  SchemaWorkload(Site site, List<Machine> brokers) {
    topics = new TopicWorkload(brokers);
    for (Machine broker : brokers) {
      broker.config.put(
          "castellan.schema.registry.listener", Layouts.HOST + broker.port("registry"));
      broker.mistakes.put("topic", Map.of("castellan.schema.registry.topic", "_typo"));
      ports.add(site.network.route(null, broker, "registry"));
    }
  }

  @Override
  public void write(Ledger ledger, int round) throws Exception {
    if (round == 1) {
      topics.checkInSync(); // The first write places the topic on the brokers that are running.
    }
    List<IOException> failures = new ArrayList<>();
    for (int port : ports) {
      String value = ledger.next();
      String schema =
          JsonMappers.object().put("type", "fixed").put("name", value).put("size", 1).toString();
      try {
        JsonNode response =
            send(
                port,
                "POST",
                "/subjects/" + value + "/versions",
                JsonMappers.object().put("schema", schema).toString());
        ledger.acknowledgeId(value, response.path("id").asText());
      } catch (IOException e) {
        failures.add(e);
      }
    }
    assertEquals(List.of(), failures);
  }

  @Override
  public Map<String, String> read() throws Exception {
    Set<Map<String, String>> views = new HashSet<>();
    for (int port : ports) {
      Map<String, String> ids = new TreeMap<>();
      for (JsonNode version : send(port, "GET", "/schemas", "")) {
        String id = version.path("id").asText();
        ids.put(send(port, "GET", "/schemas/ids/" + id + "/schema", "").path("name").asText(), id);
      }
      views.add(ids);
    }
    assertEquals(1, views.size(), () -> "The nodes differ: " + views);
    return views.iterator().next();
  }

  @Override
  public void checkInSync() throws Exception {
    topics.checkInSync();
  }

  private static JsonNode send(int port, String method, String path, String body)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + Layouts.HOST + port + path))
            .timeout(Duration.ofMillis(TIMEOUT_MS))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(response.body());
    }
    return new ObjectMapper().readTree(response.body());
  }
}
