package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.copy.backup.AmqpExport.FedQueue;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Exports and imports AMQP's definitions and MQTT's retained messages through the management API.
 */
public final class DefinitionsApi {
  private static final String DEFINITIONS = "definitions";
  private static final String MQTT = "mqtt/";
  private static final int TIMEOUT_MS = 300_000;
  private static final int MAX_BYTES = 64 << 20;

  private final HttpUrl url;
  private final @Nullable TlsContext tls;
  private final String login;

  DefinitionsApi(String address, Map<String, String> config) {
    url = parse(address);
    tls = url.secure() ? TlsContext.open(KafkaClientSecurityConfig.readTls(config)) : null;
    login =
        AuthorizationHeader.basic(
            config.getOrDefault("amqp.user", "guest")
                + ":"
                + config.getOrDefault("amqp.password", "guest"));
  }

  private static HttpUrl parse(String address) {
    try {
      HttpUrl url = HttpUrl.of(new URI(address));
      if (url != null && url.userInfo() == null) {
        return url;
      }
    } catch (URISyntaxException e) {
      // Its message has the value, which may hold a password.
    }
    throw new ConfigException(
        "--amqp must be http[s]://HOST:PORT. Put amqp.user and amqp.password into the file of --command-config");
  }

  public AmqpExport export() throws IOException {
    JsonNode json = JsonMappers.readOrMissing(JsonMappers.STRICT, send("GET", DEFINITIONS, null));
    if (!json.has("vhosts")) {
      throw new IOException(url + " did not answer with definitions. Is that the management port?");
    }
    return new AmqpExport((ObjectNode) json);
  }

  /** Returns the offsets below which a queue has finished, or null if the server does not say. */
  public @Nullable List<Long> position(FedQueue queue) throws IOException {
    String path = "queues/" + segment(queue.vhost()) + "/" + segment(queue.name()) + "/feed";
    return JsonMappers.DEFAULT.readTree(send("GET", path, null)) instanceof ObjectNode json
        ? new FedQueue(json).offsets()
        : null;
  }

  private static String segment(String name) {
    return URLEncoder.encode(name, UTF_8).replace("+", "%20");
  }

  List<String> streamTopics() throws IOException {
    return JsonMappers.DEFAULT
        .readTree(send("GET", "stream-topics", null))
        .findValuesAsText("name");
  }

  public void load(AmqpExport definitions) throws IOException {
    send("POST", DEFINITIONS, definitions.json().toString());
  }

  /**
   * Returns each vhost's numbers of retained messages and sessions, or none if the server has no
   * such route.
   */
  JsonNode mqttState() throws IOException {
    return JsonMappers.DEFAULT.readTree(send("GET", MQTT + "state", null));
  }

  /** Returns the page of a vhost's retained messages that follows a topic. */
  JsonNode retained(String vhost, String after) throws IOException {
    return postRetained(
        segment(vhost) + "/get", JsonMappers.object().put("after", after).toString());
  }

  /** Imports a page, and returns the server's counts. */
  public JsonNode loadRetained(String vhost, String page) throws IOException {
    return postRetained(segment(vhost), page);
  }

  private JsonNode postRetained(String path, String json) throws IOException {
    return JsonMappers.DEFAULT.readTree(send("POST", MQTT + "retained/" + path, json));
  }

  /** Returns whether the server has the routes for retained messages. */
  public boolean copiesRetained() throws IOException {
    return !mqttState().isEmpty();
  }

  private String send(String method, String path, @Nullable String json) throws IOException {
    try (var client = new BlockingHttpClient(tls, TIMEOUT_MS, MAX_BYTES)) {
      var response =
          client.send(
              method,
              url,
              url.target().replaceFirst("(/api)?/?$", "/api/" + path),
              Map.of("Authorization", login, "Content-Type", "application/json"),
              json);
      if (response.status() == 401 || response.status() == 403) {
        throw new IOException(
            "the login was refused. Set an administrator's amqp.user and amqp.password in the file of --command-config");
      } else if (response.status() == 404 && method.equals("GET") && !path.equals(DEFINITIONS)) {
        return "[]"; // From RabbitMQ, or from an older Castellan.
      } else if (response.body() == null) {
        throw new IOException("they are larger than 64 MiB");
      } else if (!response.isSuccess()) {
        throw new IOException(
            "status "
                + response.status()
                + " "
                + JsonMappers.readOrMissing(JsonMappers.STRICT, response.body())
                    .path("reason")
                    .asText());
      }
      return response.body();
    } catch (IOException e) {
      String what = path.startsWith(MQTT) ? "MQTT's retained messages" : "AMQP's definitions";
      throw new IOException("Cannot copy " + what + " at " + url + ": " + e.getMessage(), e);
    }
  }
}
