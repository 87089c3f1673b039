package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.ctl.CliTool;
import io.castellan.server.amqp.node.NodeRegistry;
import io.castellan.server.amqpnode.RabbitProcess;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Adds nodes of {@code rabbitmq-server} to a site. A machine's config is its environment. Each has
 * a node registry of its own, which leads it to the others through the site's network.
 */
final class RabbitLayout {
  static final String ROLE = "rabbit";
  static final String PLUGINS = "rabbitmq_management,rabbitmq_mqtt,rabbitmq_stomp";
  static final String PREFETCH = "mqtt.prefetch = " + PubSubClients.PREFETCH + "\n";

  private static final String NAME = "RABBITMQ_NODENAME";
  private static final String REGISTRY = "CASTELLAN_NODE_REGISTRY";

  /** Starts the entries that give the route to a peer's cluster port. */
  private static final String ROUTE = "ROUTE_";

  private RabbitLayout() {}

  /** Returns nodes that list each other as static peers. */
  static List<Machine> cluster(Site site, int count) {
    List<Machine> nodes = site.add(ROLE, count, config -> start(site, config));
    for (Machine node : nodes) {
      Map<String, String> config = node.config;
      Path data = Path.of(node.addVolume("data", true));
      config.put("RABBITMQ_MNESIA_DIR", data.toString());
      config.put("SYS_PREFIX", data.resolveSibling("system").toString());
      config.put(REGISTRY, data.resolveSibling("registry").toString());
      config.put(NAME, name(node));
      config.put("RABBITMQ_ERLANG_COOKIE", "secret");
      config.put("RABBITMQ_ENABLED_PLUGINS", PLUGINS);
      config.put("RABBITMQ_DIST_PORT", "" + node.port("cluster"));
      config.put("CONF", listeners(node));
      node.mistakes.put("name", Map.of(NAME, "typo@127.0.0.1"));
      node.mistakes.put("port", Map.of("RABBITMQ_DIST_PORT", "" + node.port("typo")));
      for (Machine peer : nodes) {
        config.put(ROUTE + peer, "" + site.network.route(node, peer, "cluster"));
        config.merge(
            "CONF",
            "cluster_formation.classic_config.nodes.%s = %s\n".formatted(peer.id, name(peer)),
            String::concat);
      }
      for (String part :
          List.of(
              "logs",
              "logs/__amqp_definitions-0",
              "metadata",
              "metadata/version-2",
              "node.properties")) {
        node.parts.add(data.resolve("castellan").resolve(part));
      }
      if (count > 1) {
        String empty = data.resolveSibling("typo").toString();
        node.mistakes.put(
            "name-and-path", Map.of(NAME, "typo@127.0.0.1", "RABBITMQ_MNESIA_DIR", empty));
        // As in a cluster that was built with join_cluster.
        node.mistakes.put(
            "path-without-peers", Map.of("CONF", listeners(node), "RABBITMQ_MNESIA_DIR", empty));
        node.mistakes.put("cookie", Map.of("RABBITMQ_ERLANG_COOKIE", "typo"));
      }
    }
    return nodes;
  }

  /** Returns the lines of rabbitmq.conf for the ports of {@link QueueWorkload}. */
  static String listeners(Machine node) {
    return PREFETCH
        + """
        castellan.default_ip = 127.0.0.1
        listeners.tcp.default = %s
        management.tcp.port = %s
        mqtt.listeners.tcp.default = %s
        stomp.listeners.tcp.default = %s
        """
            .formatted(node.port("amqp"), node.port("http"), node.port("mqtt"), node.port("stomp"));
  }

  static String name(Machine node) {
    return node + "@127.0.0.1";
  }

  /** Runs {@code rabbitmqctl} on a machine, and returns its exit code and its output. */
  static String control(Machine node, String command) {
    assertTrue(NodeRegistry.of(node.config).find(name(node)).isPresent(), node + " is down");
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true, UTF_8);
    int exitCode =
        new CliTool("rabbitmqctl", node.config, InputStream.nullInputStream(), out, out)
            .run(List.of(("--timeout 60 " + command).split(" ")));
    return exitCode + " " + output.toString(UTF_8);
  }

  private static Machine.Server start(Site site, Map<String, String> config) throws Exception {
    TrialLog.wordForRabbit();
    Path registry = Files.createDirectories(Path.of(requireNonNull(config.get(REGISTRY))));
    Map<Integer, Integer> routes = new HashMap<>();
    for (Machine peer : site.withRole(ROLE)) {
      String route = requireNonNull(config.get(ROUTE + peer));
      Files.writeString(registry.resolve(name(peer)), route);
      routes.put(peer.port("cluster"), Integer.valueOf(route));
    }
    Path file = Files.writeString(registry.resolveSibling("rabbitmq.conf"), config.get("CONF"));
    config.put("RABBITMQ_CONFIG_FILE", file.toString());
    class Started extends RabbitProcess implements Machine.Server {
      Started() throws Exception {
        super(config, port -> routes.getOrDefault(port, port));
      }
    }
    return new Started();
  }
}
