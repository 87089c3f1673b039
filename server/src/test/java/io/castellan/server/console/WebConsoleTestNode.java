package io.castellan.server.console;

import io.castellan.server.Node;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;

/** An in-process ZooKeeper server and broker with the console enabled, on free ports. */
public final class WebConsoleTestNode implements AutoCloseable {
  /** The path under which a node with AMQP serves its management port. */
  public static final String MANAGEMENT_PATH = "/mq";

  private static final String AMQP_ENABLE = "castellan.amqp.enable";
  private static final String PLAIN_LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  /**
   * The broker config of a secured node. User {@code admin} is a super user; {@code alice} and
   * {@code bob} have no ACLs. Each password is the user's name followed by {@code -secret}.
   */
  private static final Map<String, String> SECURED =
      Map.of(
          "listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT",
          "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256",
          "sasl.mechanism.inter.broker.protocol", "PLAIN",
          "connection.failed.authentication.delay.ms", "0",
          "listener.name.client.plain.sasl.jaas.config",
              PLAIN_LOGIN
                  + "username=admin password=\"admin-secret\" user_admin=\"admin-secret\""
                  + " user_alice=\"alice-secret\" user_bob=\"bob-secret\";",
          "listener.name.client.scram-sha-256.sasl.jaas.config",
              "org.apache.kafka.common.security.scram.ScramLoginModule required;",
          "authorizer.class.name", "kafka.security.authorizer.AclAuthorizer",
          "super.users", "User:admin");

  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final int consolePort = FreePorts.free();
  private final int amqpPort = FreePorts.free();
  private final int managementPort = FreePorts.free();
  private final boolean secured;
  private final Node node;

  private WebConsoleTestNode(Path directory, boolean secured, Map<String, String> overrides)
      throws Exception {
    this.secured = secured;
    Map<String, String> broker = new HashMap<>();
    broker.put("broker.id", "1");
    broker.put("listeners", "CLIENT://" + bootstrapServers());
    broker.put("listener.security.protocol.map", "CLIENT:PLAINTEXT");
    broker.put("inter.broker.listener.name", "CLIENT");
    broker.put("log.dirs", directory.resolve("kafka").toString());
    broker.put("zookeeper.connect", zooKeeperConnect());
    broker.put("offsets.topic.replication.factor", "1");
    broker.put("offsets.topic.num.partitions", "1");
    broker.put("transaction.state.log.replication.factor", "1");
    broker.put("transaction.state.log.min.isr", "1");
    broker.put("transaction.state.log.num.partitions", "1");
    broker.put("group.initial.rebalance.delay.ms", "0");
    broker.put("castellan.console.listener", "127.0.0.1:" + consolePort);
    broker.putAll(secured ? SECURED : Map.of());
    broker.putAll(overrides);
    if (overrides.containsKey(AMQP_ENABLE)) {
      List<String> lines =
          List.of(
              "listeners.tcp.default = 127.0.0.1:" + amqpPort,
              "management.tcp.ip = 127.0.0.1",
              "management.tcp.port = " + managementPort,
              "management.path_prefix = " + MANAGEMENT_PATH,
              "collect_statistics_interval = 100");
      Path conf = Files.write(directory.resolve("rabbitmq.conf"), lines);
      broker.put("castellan.amqp.config.file", conf.toString());
    }
    Map<String, String> zooKeeper =
        Map.of(
            "dataDir",
            directory.resolve("zookeeper").toString(),
            "clientPort",
            Integer.toString(zooKeeperPort),
            "clientPortAddress",
            "127.0.0.1",
            "admin.enableServer",
            "false");
    node = Node.start(ZooCfg.of(zooKeeper, Map.of()), BrokerConfig.of(broker));
  }

  /** Starts a node without authentication. */
  public static WebConsoleTestNode open(Path directory, Map<String, String> brokerOverrides)
      throws Exception {
    return new WebConsoleTestNode(directory, false, brokerOverrides);
  }

  /** Starts a node without Kafka authentication that also serves AMQP. */
  public static WebConsoleTestNode withAmqp(Path directory) throws Exception {
    return open(directory, Map.of(AMQP_ENABLE, "true"));
  }

  /** Starts a node with SASL and an authorizer; see {@link #SECURED} for its users. */
  public static WebConsoleTestNode secured(Path directory, Map<String, String> brokerOverrides)
      throws Exception {
    return new WebConsoleTestNode(directory, true, brokerOverrides);
  }

  /** Returns a new HTTP client for the web console, without cookies or credentials. */
  public WebConsoleTestClient client() {
    return new WebConsoleTestClient(consolePort);
  }

  /** Returns a new HTTP client for the web console that authenticates as the given test user. */
  public WebConsoleTestClient clientOf(String user) {
    return client().withBasicAuth(user, user + "-secret");
  }

  public int consolePort() {
    return consolePort;
  }

  public int amqpPort() {
    return amqpPort;
  }

  public String managementUrl() {
    return "http://127.0.0.1:" + managementPort + MANAGEMENT_PATH;
  }

  public String bootstrapServers() {
    return "127.0.0.1:" + kafkaPort;
  }

  public String zooKeeperConnect() {
    return "127.0.0.1:" + zooKeeperPort;
  }

  /** Returns the config of a Kafka client that has all permissions. */
  public Map<String, Object> clientConfig() {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrapServers()));
    if (secured) {
      config.put("security.protocol", "SASL_PLAINTEXT");
      config.put("sasl.mechanism", "PLAIN");
      config.put("sasl.jaas.config", PLAIN_LOGIN + "username=admin password=\"admin-secret\";");
    }
    return config;
  }

  /** Returns a new Kafka Admin client with all permissions. The caller closes it. */
  public Admin admin() {
    return Admin.create(clientConfig());
  }

  @Override
  public void close() {
    node.close();
  }
}
