package io.castellan.server.tool.init;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.env.PropertiesEscapes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What all nodes share. It stays in {@code private/}, so that later nodes get the same. Each node
 * has a file of its own there, so adding one overwrites nothing.
 *
 * @param controllers the number of voters, which are the first nodes
 * @param dataDir the parent of the nodes' data directories, or empty to keep the data beside the
 *     config
 * @param amqpPassword empty without AMQP
 */
record ClusterPlan(
    String id,
    List<PlannedNode> nodes,
    int controllers,
    int replicas,
    int portOffset,
    String dataDir,
    String admin,
    String nodePassword,
    String amqpPassword,
    String amqpCookie,
    boolean mqtt,
    boolean stomp) {
  static final String FILE = "private/cluster.properties";

  private static final String VERSION = "1";

  static ClusterPlan read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    if (Files.notExists(file)) {
      throw new ConfigException(
          file + " does not exist. Give --dir the directory that castellan init has written");
    }
    Map<String, String> entries = KafkaClientSecurityConfig.entries(file);
    if (!VERSION.equals(entries.get("version"))) {
      throw new ConfigException(file + " is damaged, or from a later release of Castellan");
    }
    List<PlannedNode> nodes = new ArrayList<>();
    try (var files = Files.newDirectoryStream(file.resolveSibling(""), "node-*.address")) {
      for (Path node : files) {
        int id = Integer.parseInt(node.getFileName().toString().replaceAll("node-|\\.address", ""));
        nodes.add(PlannedNode.parse(id, Files.readString(node).strip()));
      }
      nodes.sort(Comparator.comparingInt(PlannedNode::id));
      int controllers = Integer.parseInt(required(entries, "controllers"));
      if (nodes.stream().filter(node -> node.id() <= controllers).count() != controllers) {
        throw new IllegalArgumentException("a controller's address is missing");
      }
      return new ClusterPlan(
          required(entries, "id"),
          nodes,
          controllers,
          Integer.parseInt(required(entries, "replicas")),
          Integer.parseInt(required(entries, "port.offset")),
          required(entries, "data.dir"),
          required(entries, "admin"),
          required(entries, "node.password"),
          required(entries, "amqp.password"),
          required(entries, "amqp.cookie"),
          Boolean.parseBoolean(entries.get("mqtt")),
          Boolean.parseBoolean(entries.get("stomp")));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          file.getParent() + " is damaged (" + e.getMessage() + "). Restore it from a copy");
    }
  }

  static String addressFile(PlannedNode node) {
    return "private/" + node.name() + ".address";
  }

  String text() {
    return "# For castellan init --add and --renew.\n"
        + PropertiesEscapes.format(
            new TreeMap<>(
                Map.of(
                    "version",
                    VERSION,
                    "id",
                    id,
                    "controllers",
                    Integer.toString(controllers),
                    "replicas",
                    Integer.toString(replicas),
                    "port.offset",
                    Integer.toString(portOffset),
                    "data.dir",
                    dataDir,
                    "admin",
                    admin,
                    "node.password",
                    nodePassword,
                    "amqp.password",
                    amqpPassword,
                    "amqp.cookie",
                    amqpCookie)))
        + (mqtt ? "mqtt=true\n" : "")
        + (stomp ? "stomp=true\n" : "");
  }

  boolean hasAmqp() {
    return !amqpPassword.isEmpty();
  }

  boolean isController(PlannedNode node) {
    return node.id() <= controllers;
  }

  String roles(PlannedNode node) {
    return isController(node) ? "broker,controller" : "broker";
  }

  private static String required(Map<String, String> entries, String key) {
    String value = entries.get(key);
    if (value == null) {
      throw new IllegalArgumentException(key + " is missing");
    }
    return value;
  }

  /** Returns a description without secrets. */
  @Override
  public String toString() {
    return id;
  }
}
