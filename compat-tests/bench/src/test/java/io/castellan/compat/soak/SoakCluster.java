package io.castellan.compat.soak;

import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.ServerLogErrorScanner;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.tier.TierConfig;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.zookeeper.client.ZKClientConfig;

/**
 * Three Castellan nodes, each a ZooKeeper server and a broker in its own network namespace. They
 * also serve AMQP, MQTT and STOMP, whose clients use plaintext; all other traffic uses TLS with
 * client certificates. In {@link MetadataMode KRaft mode}, a controller takes the place of each
 * ZooKeeper server.
 */
final class SoakCluster implements AutoCloseable {
  static final List<Integer> NODE_IDS = List.of(1, 2, 3);
  static final String TOPIC = "soak";
  static final String TIERED_TOPIC = "soak-tiered";
  static final int PARTITIONS = 3;
  static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  /**
   * The test topic's retention size. It holds about eight minutes of traffic, which is far more
   * than any consumer's lag.
   */
  private static final int RETENTION_BYTES = 24 << 20;

  private static final int SEGMENT_BYTES = 4 << 20;
  private static final Set<String> TOPICS =
      Set.of(
          TOPIC,
          TIERED_TOPIC,
          "__consumer_offsets",
          "__transaction_state",
          "__remote_log_metadata");

  private final Path directory;
  private final List<String> namespaces;
  private final Path keyStore;
  private final Path trustStore;
  private final Map<Integer, TestServer> nodes = new HashMap<>();
  private final Admin admin;

  /** Starts the nodes, without waiting for them. */
  SoakCluster(Path directory, List<String> namespaces) throws IOException {
    this.directory = directory;
    this.namespaces = namespaces;
    SelfSignedKeyStore key =
        SelfSignedKeyStore.generate(
            directory,
            "soak",
            NODE_IDS.stream()
                .map(id -> "dns:node" + id + ",ip:" + address(id))
                .collect(Collectors.joining(",")));
    keyStore = key.keys();
    trustStore = SelfSignedKeyStore.writeTrustStore(directory.resolve("trust.p12"), key);
    Files.createDirectory(directory.resolve("store"));
    for (int id : NODE_IDS) {
      Files.writeString(
          Files.createDirectories(directory(id).resolve("zookeeper")).resolve("myid"), id + "\n");
      ApacheServerLauncher.write(directory(id).resolve("zoo.cfg"), zooCfg());
      ApacheServerLauncher.write(directory(id).resolve("server.properties"), serverProperties(id));
      ApacheServerLauncher.write(
          directory(id).resolve("rabbitmq.conf"),
          List.of(
              "listeners.tcp.default = 5672",
              "mqtt.listeners.tcp.default = 1883",
              "stomp.listeners.tcp.default = 61613",
              "loopback_users = none"));
      start(id);
    }
    admin = Admin.create(clientConfig());
  }

  private List<String> zooCfg() {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "tickTime=1000",
                "initLimit=10",
                "syncLimit=5",
                "dataDir=zookeeper",
                "clientPort=2181",
                "secureClientPort=2281",
                "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
                "sslQuorum=true",
                "admin.enableServer=false",
                "snapCount=5000",
                "autopurge.purgeInterval=1"));
    NODE_IDS.forEach(id -> lines.add("server." + id + "=node" + id + ":2888:3888"));
    for (String prefix : List.of("ssl.", "ssl.quorum.")) {
      zooKeeperStores().forEach((key, value) -> lines.add(prefix + key + "=" + value));
    }
    return lines;
  }

  private List<String> serverProperties(int id) {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "broker.id=" + id,
                "log.dirs=kafka",
                "listener.security.protocol.map=CLIENT:SSL,INTERNAL:SSL,CONTROLLER:SSL",
                "inter.broker.listener.name=INTERNAL",
                "ssl.client.auth=required",
                "auto.create.topics.enable=false",
                "min.insync.replicas=2",
                "group.initial.rebalance.delay.ms=0",
                // Keep these timeouts short, so that some injected faults last longer than they do.
                (MetadataMode.isKraft() ? "broker" : "zookeeper") + ".session.timeout.ms=8000",
                "replica.lag.time.max.ms=10000",
                // Make leadership return to each node, and retention and compaction run many times.
                "leader.imbalance.check.interval.seconds=20",
                "log.retention.check.interval.ms=10000",
                "log.segment.delete.delay.ms=10000",
                "offsets.topic.num.partitions=3",
                "offsets.topic.segment.bytes=1048576",
                "transaction.state.log.num.partitions=3",
                "transaction.state.log.segment.bytes=1048576",
                "remote.log.manager.task.interval.ms=2000",
                "rlmm.config.remote.log.metadata.topic.num.partitions=3"));
    lines.addAll(TierConfig.AIVEN);
    lines.addAll(TierConfig.directory(directory.resolve("store")));
    String listeners = "listeners=CLIENT://node" + id + ":9092,INTERNAL://node" + id + ":9093";
    if (MetadataMode.isKraft()) {
      lines.addAll(
          List.of(
              listeners + ",CONTROLLER://node" + id + ":9094",
              "process.roles=broker,controller",
              "node.id=" + id,
              "cluster.id=" + KafkaCluster.CLUSTER_ID,
              "controller.listener.names=CONTROLLER",
              "controller.quorum.voters="
                  + NODE_IDS.stream()
                      .map(voter -> voter + "@node" + voter + ":9094")
                      .collect(Collectors.joining(",")),
              // Make each node write many snapshots.
              "metadata.log.max.record.bytes.between.snapshots=8192"));
    } else {
      lines.addAll(List.of(listeners, "zookeeper.connect=" + addresses(2181)));
    }
    kafkaStores().forEach((key, value) -> lines.add(key + "=" + value));
    return lines;
  }

  private Map<String, String> zooKeeperStores() {
    return Map.of(
        "keyStore.location",
        keyStore.toString(),
        "keyStore.password",
        SelfSignedKeyStore.PASSWORD,
        "trustStore.location",
        trustStore.toString(),
        "trustStore.password",
        SelfSignedKeyStore.PASSWORD);
  }

  private Map<String, String> kafkaStores() {
    return Map.of(
        "ssl.keystore.type",
        "PKCS12",
        "ssl.keystore.location",
        keyStore.toString(),
        "ssl.keystore.password",
        SelfSignedKeyStore.PASSWORD,
        "ssl.truststore.type",
        "PKCS12",
        "ssl.truststore.location",
        trustStore.toString(),
        "ssl.truststore.password",
        SelfSignedKeyStore.PASSWORD);
  }

  /** Returns a new, modifiable config with the properties that all Kafka clients need. */
  Map<String, Object> clientConfig() {
    Map<String, Object> config = new HashMap<>(kafkaStores());
    config.put("bootstrap.servers", addresses(9092));
    config.put("security.protocol", "SSL");
    config.put("request.timeout.ms", "8000");
    config.put("socket.connection.setup.timeout.max.ms", "10000");
    return config;
  }

  ZKClientConfig zooKeeperClientConfig() {
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
    config.setProperty(
        ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
    zooKeeperStores().forEach((key, value) -> config.setProperty("zookeeper.ssl." + key, value));
    return config;
  }

  /** Returns the addresses of the nodes' ZooKeeper TLS ports. */
  static List<String> zooKeeperAddresses() {
    return List.of(addresses(2281).split(",", -1));
  }

  private static String addresses(int port) {
    return NODE_IDS.stream().map(id -> "node" + id + ":" + port).collect(Collectors.joining(","));
  }

  /** Returns the IP address that the container network gives a node. */
  static String address(int id) {
    return "192.0.2." + (id + 1);
  }

  String namespace(int id) {
    return namespaces.get(NODE_IDS.indexOf(id));
  }

  Path directory(int id) {
    return directory.resolve("node" + id);
  }

  TestServer node(int id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  /** Starts a node with the production script and JVM options, plus those in CASTELLAN_OPTS. */
  void start(int id) {
    // Disable the optimizing JIT compiler on nodes that get killed. Recompiling after each restart
    // would use more CPU than the test traffic does.
    String compiler = id == FaultInjector.SURVIVOR ? "" : "-XX:TieredStopAtLevel=1";
    String script =
        System.getProperty(
            "castellan.command", CastellanLauncher.home().resolve("bin/castellan").toString());
    List<String> command =
        new ArrayList<>(List.of("ip", "netns", "exec", namespace(id), script, "run", "--amqp"));
    command.addAll(
        List.of("--server-properties", "server.properties", "--rabbitmq-conf", "rabbitmq.conf"));
    if (MetadataMode.isZooKeeper()) {
      command.addAll(List.of("--zoo-cfg", "zoo.cfg"));
    }
    nodes.put(
        id,
        TestServer.start(
            "node " + id,
            command,
            directory(id),
            Map.of(
                "HOME",
                directory(id).toString(),
                "RABBITMQ_NODENAME",
                "rabbit@node" + id,
                "RABBITMQ_ENABLED_PLUGINS",
                "rabbitmq_management,rabbitmq_mqtt,rabbitmq_stomp",
                "CASTELLAN_OPTS",
                "-XX:NativeMemoryTracking=summary "
                    + compiler
                    + " "
                    + System.getenv().getOrDefault("CASTELLAN_OPTS", "")),
            () -> true,
            RECOVERY_TIMEOUT));
  }

  /** Kills a node with SIGKILL, after checking its health. */
  void kill(int id) {
    checkNode(id);
    node(id).kill();
  }

  /** Fails if a node has exited or has logged an error. */
  void checkNode(int id) {
    if (!node(id).isAlive()) {
      throw new IllegalStateException("Node " + id + " exited unexpectedly");
    }
    ServerLogErrorScanner.of().check("Node " + id, node(id).output());
  }

  void createTopics() {
    NewTopic topic =
        new NewTopic(TOPIC, PARTITIONS, (short) NODE_IDS.size())
            .configs(
                Map.of(
                    "retention.bytes",
                    Integer.toString(RETENTION_BYTES),
                    "segment.bytes",
                    Integer.toString(SEGMENT_BYTES)));
    // Every record moves to the store within half a minute, and stays there for ten minutes.
    NewTopic tiered =
        new NewTopic(TIERED_TOPIC, PARTITIONS, (short) NODE_IDS.size())
            .configs(
                Map.of(
                    "remote.storage.enable", "true",
                    "local.retention.ms", "5000",
                    "segment.ms", "10000",
                    "retention.ms", "600000"));
    Await.until(
        "all brokers to register",
        RECOVERY_TIMEOUT,
        () -> admin.describeCluster().nodes().get().size() == NODE_IDS.size());
    admin
        .createTopics(List.of(topic, tiered))
        .all()
        .toCompletionStage()
        .toCompletableFuture()
        .join();
  }

  /** Returns the offset from which a partition's leader has local segments, or 0 during a fault. */
  long localStart(TopicPartition partition) throws InterruptedException {
    try {
      return admin
          .listOffsets(
              Map.of(partition, OffsetSpec.earliestLocal()),
              new ListOffsetsOptions().timeoutMs(10_000))
          .partitionResult(partition)
          .get()
          .offset();
    } catch (ExecutionException unreachable) {
      return 0;
    }
  }

  /** Waits until every replica of the test topics and the internal topics is in sync. */
  void awaitFullIsr() {
    Await.until(
        "all replicas to rejoin the ISR",
        RECOVERY_TIMEOUT,
        () -> {
          // Poll slowly, to keep the test's CPU usage low.
          TimeUnit.MILLISECONDS.sleep(500);
          return admin.describeTopics(TOPICS).allTopicNames().get().values().stream()
              .flatMap(topic -> topic.partitions().stream())
              .allMatch(partition -> partition.isr().size() == NODE_IDS.size());
        });
  }

  @Override
  public void close() {
    nodes.values().forEach(TestServer::kill);
    admin.close(Duration.ZERO);
  }
}
