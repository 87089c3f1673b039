package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DefaultConsumer;
import io.castellan.testing.Await;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/** Sends the requests of a transcript, and expects the responses in it. */
class ManagementApiTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Map<String, String> TAGS =
      Map.of(
          "untagged",
          "",
          "member",
          "management",
          "monitor",
          "monitoring",
          "policymaker",
          "policymaker");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @OnBothServers
  void respondsAsRabbitMqDoes(Vhost vhost) throws Exception {
    Channel channel = vhost.channel();
    channel.confirmSelect();
    channel.queueDeclare("watched", true, false, false, null);
    channel.basicConsume("watched", false, "t", new DefaultConsumer(channel));
    channel.basicPublish("", "watched", null, new byte[0]);
    channel.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
    try {
      for (Map.Entry<String, String> tag : TAGS.entrySet()) {
        String user = vhost.name() + "-" + tag.getKey();
        vhost
            .node()
            .put(
                "users/" + user,
                "{'password':'%s','tags':'%s'}".formatted(Vhost.PASSWORD, tag.getValue()));
        if (!tag.getKey().equals("monitor")) {
          vhost
              .node()
              .put(
                  "permissions/" + vhost.name() + "/" + user,
                  "{'configure':'^$','write':'^$','read':'^$'}");
        }
      }
      for (String exchange : exchanges(vhost, "management-api.txt")) {
        List<String> parts = List.of(exchange.split("\n\\s+", 2));
        check(vhost, parts.get(0), parts.get(1));
      }
    } finally {
      for (String user : TAGS.keySet()) {
        vhost.node().http("DELETE", "users/" + vhost.name() + "-" + user, "");
      }
    }
  }

  @OnBothServers
  void listsTheFeatureFlagsThatClientsLookFor(Vhost vhost) throws Exception {
    List<String> enabled =
        JSON.readTree(vhost.node().http("GET", "feature-flags", "").body())
            .valueStream()
            .filter(flag -> flag.path("state").asText().equals("enabled"))
            .map(flag -> flag.path("name").asText())
            .toList();
    assertTrue(
        enabled.containsAll(
            List.of("stream_queue", "quorum_queue", "maintenance_mode_status", "rabbitmq_4.2.0")),
        enabled::toString);
  }

  @OnBothServers
  void readsDefinitionsAsRabbitMqDoes(Vhost vhost) throws Exception {
    for (String exchange : exchanges(vhost, "definitions.txt")) {
      List<String> parts = List.of(exchange.split("\n\\s+", 2));
      check(vhost, parts.get(0), parts.get(1));
    }
  }

  private static List<String> exchanges(Vhost vhost, String file) throws Exception {
    try (InputStream in =
        requireNonNull(ManagementApiTest.class.getResourceAsStream("/amqp/" + file))) {
      String text = new String(in.readAllBytes(), UTF_8).replaceAll("(?m)^(#.*)?\n", "");
      return List.of(text.replace("$V", vhost.name()).split("\n(?=\\S)"));
    }
  }

  private void check(Vhost vhost, String request, String expected) throws Exception {
    int status = Integer.parseInt(expected.substring(0, 3));
    JsonNode pattern = JSON.readTree(expected.substring(3));
    boolean ordered = request.contains("sort=");
    if (vhost.node().product() == Product.RABBITMQ && request.contains(" GET ")) {
      // Its statistics are seconds old. Castellan's must be right at once.
      Await.until(
          request,
          Duration.ofSeconds(30),
          () -> {
            HttpResponse<String> response = send(vhost, request);
            if (response.statusCode() != status
                || !matches(pattern, JSON.readTree(response.body()), ordered)) {
              throw new IllegalStateException(response.statusCode() + " " + response.body());
            }
            return true;
          });
      return;
    }
    HttpResponse<String> response = send(vhost, request);
    String description = request + "\nexpected " + expected + "\nbut got " + response.body();
    assertEquals(status, response.statusCode(), description);
    assertTrue(matches(pattern, JSON.readTree(response.body()), ordered), description);
  }

  private HttpResponse<String> send(Vhost vhost, String request) throws Exception {
    String[] words = request.split(" ", 4);
    String credentials =
        words[0].equals("guest")
            ? "guest:guest"
            : vhost.name() + "-" + words[0] + ":" + Vhost.PASSWORD;
    return http.send(
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + vhost.node().httpPort() + "/api/" + words[2]))
            .method(words[1], HttpRequest.BodyPublishers.ofString(words.length > 3 ? words[3] : ""))
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8)))
            .header("Content-Type", "application/json")
            .timeout(Duration.ofMillis(AmqpNode.TIMEOUT_MS))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static boolean matches(JsonNode pattern, JsonNode actual, boolean ordered) {
    if (pattern.isObject()) {
      return actual.isObject()
          && pattern.isEmpty() == actual.isEmpty()
          && pattern
              .propertyStream()
              .allMatch(field -> matches(field.getValue(), actual.path(field.getKey()), ordered));
    } else if (pattern.isArray()) {
      return actual.isArray()
          && pattern.size() == actual.size()
          && IntStream.range(0, pattern.size())
              .allMatch(i ->
                  ordered
                      ? matches(pattern.get(i), actual.get(i), true)
                      : actual
                          .valueStream()
                          .anyMatch(item -> matches(pattern.get(i), item, false)));
    }
    return pattern.equals(actual)
        || pattern
            .asText()
            .equals("<" + actual.getNodeType().name().toLowerCase(Locale.ROOT) + ">");
  }
}
