package io.castellan.testkit;

import static io.castellan.testkit.EmbeddedNodeConfig.HOST;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The cluster size and config overrides that a test has requested. They are merged with the test
 * kit's defaults to produce each node's config.
 *
 * @param brokerOverrides the overrides of each broker, in the order of the node ids; empty for a
 *     cluster that runs only ZooKeeper
 * @param amqpOverrides the keys of rabbitmq.conf, or null to run without AMQP
 */
record TestClusterSpec(
    int nodes,
    boolean kraft,
    Map<String, String> zooKeeperOverrides,
    List<Map<String, String>> brokerOverrides,
    @Nullable Map<String, String> amqpOverrides) {
  private static final String JAAS_FILE = "java.security.auth.login.config";
  private static final String PROTOCOL_MAP = "listener.security.protocol.map";
  private static final Pattern LISTENER = Pattern.compile("([^:/]+)://(.*):([0-9]{1,5})");
  private static final Set<String> WILDCARD_HOSTS = Set.of("", "0.0.0.0", "[::]");

  /** The keys that ZooKeeper reads from system properties but not from zoo.cfg. */
  private static final Pattern ZOOKEEPER_PROPERTY =
      Pattern.compile("(java|jute|znode\\.container)\\..*|readonlymode\\.enabled|.*\\.nodelay");

  /**
   * Chooses free ports, creates a directory for each node of the test cluster, and returns each
   * node's config.
   */
  List<EmbeddedNodeConfig> createNodes(Path root, FreePorts ports) throws IOException {
    List<Integer> clientPorts = new ArrayList<>();
    Map<String, String> members = new HashMap<>();
    for (int id = 1; id <= nodes; id++) {
      int fixedPort = fixedClientPort();
      clientPorts.add(fixedPort > 0 ? fixedPort : ports.take());
      if (nodes > 1 && !kraft) {
        members.put("server." + id, HOST + ":" + ports.take() + ":" + ports.take());
      }
    }
    List<String> addresses = clientPorts.stream().map(port -> HOST + ":" + port).toList();
    List<EmbeddedNodeConfig> configs = new ArrayList<>();
    for (int id = 1; id <= nodes; id++) {
      Path directory = Files.createDirectories(root.resolve("node-" + id));
      Map<String, String> zooCfg = new HashMap<>();
      Map<String, String> properties = new HashMap<>();
      if (!kraft) {
        Path dataDir = Files.createDirectories(directory.resolve("zookeeper"));
        Files.writeString(dataDir.resolve("myid"), Integer.toString(id));
        zooCfg.putAll(zooKeeperDefaults());
        properties.computeIfAbsent(JAAS_FILE, System::getProperty);
        zooKeeperOverrides.forEach((key, value) ->
            (ZOOKEEPER_PROPERTY.matcher(key).matches() ? properties : zooCfg).put(key, value));
        zooCfg.putAll(members);
        zooCfg.put("dataDir", dataDir.toString());
        zooCfg.put("clientPort", clientPorts.get(id - 1).toString());
      }

      Map<String, String> broker = new HashMap<>();
      Map<String, String> listeners = new LinkedHashMap<>();
      if (!brokerOverrides.isEmpty()) {
        broker.putAll(brokerDefaults());
        broker.putAll(brokerOverrides.get(id - 1));
        broker.put("broker.id", Integer.toString(id));
        broker.put("log.dirs", directory.resolve("kafka").toString());
        String configured = broker.getOrDefault("listeners", "PLAINTEXT://" + HOST + ":0");
        broker.put("listeners", assignPorts(configured, ports, listeners));
        if (kraft) {
          addController(broker, id, addresses);
        } else {
          broker.put("zookeeper.connect", String.join(",", addresses));
        }
        String registry = broker.getOrDefault(EmbeddedNodeConfig.REGISTRY_LISTENER, "");
        if (registry.endsWith(":0")) {
          broker.put(
              EmbeddedNodeConfig.REGISTRY_LISTENER,
              registry.replaceFirst("0$", Integer.toString(ports.take())));
        }
      }
      EmbeddedAmqp amqp =
          amqpOverrides == null
              ? null
              : EmbeddedAmqp.configure(id, directory, amqpOverrides, ports, broker);
      configs.add(
          new EmbeddedNodeConfig(
              id, directory, clientPorts.get(id - 1), zooCfg, properties, broker, listeners, amqp));
    }
    return configs;
  }

  /** Makes a broker's config that of a combined KRaft node, with a voter at each address. */
  private static void addController(Map<String, String> broker, int id, List<String> addresses) {
    StringJoiner voters = new StringJoiner(",");
    for (int voter = 1; voter <= addresses.size(); voter++) {
      voters.add(voter + "@" + addresses.get(voter - 1));
    }
    broker.put("process.roles", "broker,controller");
    broker.put("controller.quorum.voters", voters.toString());
    broker.put("controller.listener.names", "CONTROLLER");
    broker.put("listeners", broker.get("listeners") + ",CONTROLLER://" + addresses.get(id - 1));
    String protocol = "PLAINTEXT";
    if (!broker.getOrDefault("authorizer.class.name", "").isBlank()) {
      // The nodes get a principal of their own, so that a test can restrict anonymous clients.
      protocol = "SASL_PLAINTEXT";
      broker.put("sasl.mechanism.controller.protocol", "PLAIN");
      broker.put("listener.name.controller.sasl.enabled.mechanisms", "PLAIN");
      broker.put(
          "listener.name.controller.plain.sasl.jaas.config",
          "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"testkit\""
              + " password=\"testkit\" user_testkit=\"testkit\";");
      broker.merge("super.users", "User:testkit", (given, added) -> given + ";" + added);
    }
    String protocols =
        broker.getOrDefault(
            PROTOCOL_MAP,
            "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL");
    broker.put(PROTOCOL_MAP, protocols + ",CONTROLLER:" + protocol);
  }

  private int fixedClientPort() {
    String port = zooKeeperOverrides.getOrDefault("clientPort", "0").strip();
    if (!port.matches("[0-9]{1,5}")) {
      throw new IllegalArgumentException("clientPort: " + port + " is not a port number");
    }
    if (nodes > 1 && Integer.parseInt(port) != 0) {
      throw new IllegalArgumentException(
          "clientPort: several nodes cannot share port " + port + ". Remove the key");
    }
    return Integer.parseInt(port);
  }

  /**
   * Replaces each port 0 in the {@code listeners} config with a specific free port, so that the
   * broker keeps its ports across restarts.
   *
   * @param addresses receives the address at which clients reach each listener
   */
  private static String assignPorts(
      String configured, FreePorts ports, Map<String, String> addresses) {
    StringJoiner assigned = new StringJoiner(",");
    for (String listener : configured.split(",", -1)) {
      Matcher parts = LISTENER.matcher(listener.strip());
      if (!parts.matches()) {
        throw new IllegalArgumentException(
            "listeners: \""
                + listener
                + "\" is not in the format NAME://host:port. Use port 0 for a free port");
      }
      String host = parts.group(2);
      int port = Integer.parseInt(parts.group(3));
      if (port == 0) {
        port = ports.take();
      }
      assigned.add(parts.group(1) + "://" + host + ":" + port);
      addresses.put(
          parts.group(1).toUpperCase(Locale.ROOT),
          (WILDCARD_HOSTS.contains(host) ? HOST : host) + ":" + port);
    }
    return assigned.toString();
  }

  private Map<String, String> zooKeeperDefaults() {
    Map<String, String> defaults = new HashMap<>();
    defaults.put("clientPortAddress", HOST);
    defaults.put("initLimit", "20");
    defaults.put("syncLimit", "10");
    if (!zooKeeperOverrides.containsKey("tickTime")) {
      // A short tickTime allows short session timeouts. Set maxSessionTimeout explicitly, because
      // its default is proportional to tickTime.
      defaults.put("tickTime", "500");
      defaults.put("maxSessionTimeout", "60000");
    }
    defaults.put("maxClientCnxns", "0");
    defaults.put("4lw.commands.whitelist", "*");
    // Disable fsync. This is safe in tests, because killing a node leaves the page cache intact and
    // so loses no acknowledged write.
    defaults.put("forceSync", "no");
    defaults.put("preAllocSize", "1024");
    return defaults;
  }

  /**
   * Returns the broker config that lets consumer groups and transactions start without delay in a
   * test cluster.
   */
  static Map<String, String> coordinatorDefaults(int nodes) {
    // Give the internal topics at most two replicas. They then survive the loss of one node. They
    // can also be created on first use while one of three nodes is down.
    String replicas = Integer.toString(Math.min(2, nodes));
    Map<String, String> defaults = new HashMap<>();
    defaults.put("default.replication.factor", replicas);
    for (String topic :
        List.of("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")) {
      defaults.put(topic + ".num.partitions", "1");
      defaults.put(topic + ".replication.factor", replicas);
    }
    defaults.put("transaction.state.log.min.isr", "1");
    defaults.put("share.coordinator.state.topic.min.isr", "1");
    defaults.put("group.initial.rebalance.delay.ms", "0");
    defaults.put("group.streams.initial.rebalance.delay.ms", "0");
    defaults.put("group.consumer.assignment.interval.ms", "0");
    defaults.put("group.streams.assignment.interval.ms", "0");
    for (String protocol : List.of("consumer", "share", "streams")) {
      defaults.put("group." + protocol + ".heartbeat.interval.ms", "500");
      defaults.put("group." + protocol + ".min.heartbeat.interval.ms", "1");
    }
    defaults.put("group.min.session.timeout.ms", "100");
    return defaults;
  }

  private Map<String, String> brokerDefaults() {
    Map<String, String> defaults = coordinatorDefaults(nodes);
    defaults.put("controlled.shutdown.retry.backoff.ms", "100");
    defaults.put("replica.fetch.backoff.ms", "100");
    if (kraft) {
      defaults.put("broker.session.timeout.ms", "6000");
      defaults.put("broker.heartbeat.interval.ms", "500");
    } else {
      defaults.put("zookeeper.session.timeout.ms", "6000");
      defaults.put("zookeeper.connection.timeout.ms", "60000");
    }
    defaults.put("log.cleaner.dedupe.buffer.size", Integer.toString(4 << 20));
    return defaults;
  }
}
