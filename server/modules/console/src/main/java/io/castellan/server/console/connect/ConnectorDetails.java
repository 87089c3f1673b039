package io.castellan.server.console.connect;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.UrlBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A connector with its tasks, its errors and its config.
 *
 * @param warnings what could not be fetched, and why
 */
public record ConnectorDetails(
    String name,
    @OpenApiDescription("source or sink") String type,
    Status status,
    List<Task> tasks,
    @OpenApiDescription("A secret is [hidden]") Map<String, String> config,
    List<String> warnings) {
  private static final int MAX_TRACE_CHARS = 16_384;

  /** The state of a connector or a task. */
  public record Status(
      String state,
      String worker,
      @OpenApiDescription("The stack trace of a failure") @Nullable String trace) {
    /** Returns the line of the trace that names the root cause, or null without a trace. */
    public @Nullable String cause() {
      return trace == null
          ? null
          : trace
              .lines()
              .reduce((cause, line) ->
                  line.startsWith("Caused by: ") ? line.substring("Caused by: ".length()) : cause)
              .orElse("");
    }
  }

  /** One task of the connector. */
  public record Task(int id, Status status) {}

  /** Returns whether the connector or one of its tasks has failed. */
  public boolean hasFailed() {
    return status.state().equals("FAILED")
        || tasks.stream().anyMatch(task -> task.status().state().equals("FAILED"));
  }

  static ConnectorDetails fetch(ConnectClient connect, String name) {
    JsonNode status = connect.get(ConnectClient.path(name) + "/status");
    if (!status.has("connector")) {
      throw connect.notConnect();
    }
    List<String> warnings = new ArrayList<>();
    ConnectorSecrets secrets = fetchConfig(connect, name, warnings);
    List<Task> tasks = new ArrayList<>();
    status
        .path("tasks")
        .forEach(task -> tasks.add(new Task(task.path("id").asInt(), status(task, secrets))));
    return new ConnectorDetails(
        name,
        status.path("type").asText(),
        status(status.path("connector"), secrets),
        tasks,
        secrets == null ? Map.of() : secrets.config(),
        warnings);
  }

  private static @Nullable ConnectorSecrets fetchConfig(
      ConnectClient connect, String name, List<String> warnings) {
    Map<String, String> config = new HashMap<>();
    try {
      connect
          .get(ConnectClient.path(name) + "/config")
          .properties()
          .forEach(entry -> config.put(entry.getKey(), entry.getValue().asText()));
    } catch (OperationException e) {
      warnings.add(
          "The config could not be fetched, so errors, which may quote its secrets, are not shown. "
              + e.getMessage());
      return null;
    }
    Set<String> passwordKeys = new HashSet<>();
    try {
      // KIP-769, since Kafka 3.2.
      for (JsonNode key :
          connect.get(
              UrlBuilder.path(
                  "connector-plugins", config.getOrDefault("connector.class", "-"), "config"))) {
        if (key.path("type").asText().equals("PASSWORD")) {
          passwordKeys.add(key.path("name").asText());
        }
      }
    } catch (OperationException e) {
      warnings.add(
          "Connect did not say which of the plugin's keys are secret, so all their values are hidden.");
      return new ConnectorSecrets(config, null);
    }
    return new ConnectorSecrets(config, passwordKeys);
  }

  private static Status status(JsonNode node, @Nullable ConnectorSecrets secrets) {
    String trace =
        secrets == null || !node.hasNonNull("trace")
            ? null
            : secrets.hide(node.path("trace").asText());
    return new Status(
        node.path("state").asText(),
        node.path("worker_id").asText(),
        trace != null && trace.length() > MAX_TRACE_CHARS
            ? trace.substring(0, MAX_TRACE_CHARS) + "…"
            : trace);
  }
}
