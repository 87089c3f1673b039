package io.castellan.server.amqp.importer;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.http.HttpTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Asks RabbitMQ's management API where the chosen vhosts have messages. */
record SourceInventory(ImportOptions options, ImportApiClient api) {
  static final long UNKNOWN = -1;

  /**
   * Returns the chosen queues with their totals, which include unacknowledged messages and dead
   * letters that wait for their target. The request bypasses the statistics database, so a classic
   * queue's total is current. A quorum queue's is that of its last tick.
   */
  Map<SourceQueue, Long> queues() throws IOException {
    Map<SourceQueue, Long> totals =
        new TreeMap<>(Comparator.comparing(SourceQueue::vhost).thenComparing(SourceQueue::name));
    for (JsonNode item :
        list(
            "queues",
            "disable_stats=true&enable_queue_totals=true&columns=vhost,name,type,exclusive,arguments,messages")) {
      SourceQueue queue =
          new SourceQueue(
              item.path("vhost").asText(),
              item.path("name").asText(),
              item.path("type").asText(),
              // The queue of an MQTT client's QoS 0 messages is exclusive, and does not say so.
              item.path("exclusive").asBoolean()
                  || item.path("type").asText().matches("MQTT QoS 0|rabbit_mqtt_qos0_queue"),
              item.path("name").asText().startsWith("mqtt-will-")
                  && item.path("arguments").has("x-dead-letter-routing-key"));
      if (options.queues.matcher(queue.name()).matches()) {
        totals.put(queue, item.path("messages").asLong(UNKNOWN));
      }
    }
    return totals;
  }

  /** Lists the places for messages that {@link #queues} does not cover. */
  void reportUnseen(ImportSummary summary) throws IOException {
    JsonNode tags = api.get("whoami").path("tags");
    if (options.vhosts.isEmpty()
        && !List.of(tags.toString().split("[\",]")).contains("administrator")) {
      summary.leave(
          "any vhosts that RabbitMQ hides from this user", "use an administrator, or --vhost");
    }
    if (api.get("overview").path("listeners").findValuesAsText("protocol").stream()
        .anyMatch(protocol -> protocol.contains("mqtt"))) {
      summary.say(
          "MQTT's retained messages are not imported, because RabbitMQ cannot list them. Publish them again");
    }
    for (JsonNode item : list("exchanges", "columns=vhost,name,type,messages_delayed")) {
      // The plug-in counts only the messages of the node that responds.
      if (item.path("type").asText().equals("x-delayed-message")
          && (item.path("messages_delayed").asLong(UNKNOWN) != 0
              || api.get("nodes?columns=name").size() > 1)) {
        summary.leave(
            ImportSummary.describe(
                "exchange", item.path("name").asText(), item.path("vhost").asText()),
            "any messages that it still delays. When they are due, delete it in RabbitMQ and run the import again");
      }
    }
  }

  /** Asks for a chosen vhost by name, which fails where the full list would just omit it. */
  private List<JsonNode> list(String kind, String query) throws IOException {
    List<JsonNode> items = new ArrayList<>();
    if (options.vhosts.isEmpty()) {
      api.get(kind + "?" + query).forEach(items::add);
    }
    for (String vhost : options.vhosts) {
      api.get(kind + "/" + HttpTarget.encode(vhost) + "?" + query).forEach(items::add);
    }
    return items;
  }
}
