package io.castellan.server.amqp.ctl;

import static io.castellan.server.amqp.ctl.NodeClient.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.ArrayList;
import java.util.List;

/**
 * A resource alarm in effect.
 *
 * @param resource {@code memory} or {@code disk}
 */
record Alarm(String node, String resource) {
  /** Returns the alarms of a node, as the management API describes it. */
  static List<Alarm> of(JsonNode node) {
    List<Alarm> alarms = new ArrayList<>();
    if (node.path("mem_alarm").asBoolean()) {
      alarms.add(new Alarm(node.path("name").asText(), "memory"));
    }
    if (node.path("disk_free_alarm").asBoolean()) {
      alarms.add(new Alarm(node.path("name").asText(), "disk"));
    }
    return alarms;
  }

  static List<Alarm> inCluster(CliContext s) {
    List<Alarm> alarms = new ArrayList<>();
    s.client().get(api("nodes")).forEach(node -> alarms.addAll(of(node)));
    return alarms;
  }

  static List<String> lines(List<Alarm> alarms) {
    return alarms.stream()
        .map(a ->
            (a.resource.equals("disk") ? "Free disk space" : "Memory") + " alarm on node " + a.node)
        .toList();
  }

  static ArrayNode toJson(List<Alarm> alarms) {
    ArrayNode json = CliJson.array();
    for (Alarm alarm : alarms) {
      json.addObject()
          .put("node", alarm.node)
          .put("type", "resource_limit")
          .put("resource", alarm.resource);
    }
    return json;
  }
}
