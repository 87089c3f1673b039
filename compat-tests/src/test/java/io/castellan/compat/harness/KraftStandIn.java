package io.castellan.compat.harness;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Starts KRaft nodes in place of the ZooKeeper-mode servers that a test asks for. A controller
 * takes the ZooKeeper server's port, so {@code zookeeper.connect} names the quorum's only voter.
 */
final class KraftStandIn {
  private static final String CONTROLLER_ID = "1000";

  private KraftStandIn() {}

  /**
   * Starts a controller in place of a ZooKeeper server.
   *
   * @param lines further lines, of which it ignores those that are meant for ZooKeeper
   */
  static TestServer controller(
      Path directory, int port, List<String> lines, List<String> jvmOptions) {
    Map<String, String> config = new LinkedHashMap<>();
    config.put("broker.id", CONTROLLER_ID);
    config.put("log.dirs", directory.resolve("data").toString());
    config.put("zookeeper.connect", "127.0.0.1:" + port);
    // The brokers' tests shorten their ZooKeeper sessions to about this.
    config.put("zookeeper.session.timeout.ms", "6000");
    config.putAll(parse(lines));
    config.keySet().removeIf(key -> !key.contains("."));
    return start(
        KafkaServer.CASTELLAN,
        "controller",
        config,
        directory,
        ReadinessProbe.controller(port),
        jvmOptions);
  }

  /** Starts a broker from the server.properties of ZooKeeper mode, which it rewrites. */
  static TestServer broker(Path properties, int port, List<String> jvmOptions) {
    return start(
        KafkaServer.CASTELLAN,
        "broker",
        read(properties),
        properties.resolveSibling(""),
        ReadinessProbe.kafka(port),
        jvmOptions);
  }

  /** Starts a node in place of both a broker and its ZooKeeper server. */
  static TestServer combined(
      KafkaServer server, Path properties, int port, List<String> jvmOptions) {
    return start(
        server,
        "broker,controller",
        read(properties),
        properties.resolveSibling(""),
        ReadinessProbe.kafka(port),
        jvmOptions);
  }

  private static TestServer start(
      KafkaServer server,
      String roles,
      Map<String, String> config,
      Path directory,
      ReadinessProbe ready,
      List<String> jvmOptions) {
    // Not a key of server.properties: a test sets it to format the node for an older release.
    String release = config.remove("metadata.version");
    translate(config, roles);
    Path properties =
        ApacheServerLauncher.write(
            directory.resolve("server.properties"),
            config.entrySet().stream().map(Map.Entry::toString).toList());
    if (Stream.of(requireNonNull(config.get("log.dirs")).split(",", -1))
        .noneMatch(logDir -> Files.exists(Path.of(logDir, "meta.properties")))) {
      List<String> format =
          new ArrayList<>(
              List.of("format", "-t", KafkaCluster.CLUSTER_ID, "-c", properties.toString()));
      if (release != null) {
        format.add("--release-version=" + release);
      }
      if (server == KafkaServer.CASTELLAN) {
        // As in a new ZooKeeper-mode cluster. The tests of version 2 upgrade to it.
        format.add("--feature=transaction.version=0");
      }
      server.storage(List.of(format));
    }
    return server.start(properties, ready, jvmOptions);
  }

  private static void translate(Map<String, String> config, String roles) {
    String id = requireNonNull(config.remove("broker.id"));
    String controller = requireNonNull(config.get("zookeeper.connect"));
    boolean voter = roles.contains("controller");
    config.put("process.roles", roles);
    config.put("node.id", id);
    config.put("controller.quorum.voters", (voter ? id : CONTROLLER_ID) + "@" + controller);
    config.put("controller.listener.names", "CONTROLLER");
    if (voter) {
      config.merge("listeners", "CONTROLLER://" + controller, (a, b) -> a + "," + b);
    }
    config.putIfAbsent(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL");
    config.merge("listener.security.protocol.map", "CONTROLLER:PLAINTEXT", (a, b) -> a + "," + b);
    config.computeIfPresent(
        "authorizer.class.name",
        (key, name) -> "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    config.put(
        "broker.session.timeout.ms", config.getOrDefault("zookeeper.session.timeout.ms", "9000"));
    config.put("broker.heartbeat.interval.ms", "500");
    config.keySet().removeIf(key -> key.startsWith("zookeeper."));
    config.remove("inter.broker.protocol.version");
  }

  private static Map<String, String> read(Path properties) {
    try {
      return parse(Files.readAllLines(properties));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Map<String, String> parse(List<String> lines) {
    Map<String, String> config = new LinkedHashMap<>();
    lines.stream().map(line -> line.split("=", 2)).forEach(pair -> config.put(pair[0], pair[1]));
    return config;
  }
}
